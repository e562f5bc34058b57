package memory

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports"
)

// This file keeps the list of nights, and the last result of each job.

type night struct {
	Name    string                 `json:"name"`
	Started time.Time              `json:"started"`
	Status  reports.Status         `json:"status"`
	Counts  map[reports.Status]int `json:"counts"`
	// Accepted counts the runs that have passed only because of a known bug or a ticket.
	Accepted int `json:"accepted,omitempty"`
	// Cases has the worst status of each class of test cases.
	Cases map[string]reports.Status `json:"cases,omitempty"`
	// Pending is the job's directory, relative to the memory, until the night is complete.
	Pending string `json:"pending,omitempty"`
}

// dir returns the directory of the night's reports.
func (n night) dir() string {
	name := unsafe.ReplaceAllString(n.Name, "-")
	return filepath.Join(nightsDir, fmt.Sprintf("%s-%.100s", n.Started.UTC().Format("20060102T150405.000"), name))
}

// nightOf counts the runs of a result. Those of a search are in its tally, because its outcomes are findings.
func nightOf(s reports.Suite, searched record.Tally) night {
	n := night{Name: s.Name, Started: s.Started, Status: s.Worst(), Cases: map[string]reports.Status{}}
	n.Counts = map[reports.Status]int{
		reports.Passed: searched.Valid + searched.Known, reports.Failed: searched.Invalid - searched.Known,
		reports.Unknown: searched.Unknown, reports.Broken: searched.Errors,
	}
	n.Accepted = searched.Known
	for _, status := range slices.Backward(reports.Statuses()) {
		for _, o := range s.Outcomes {
			if o.Status != status {
				continue
			}
			isCase := !o.Part && o.Class != record.FindingsClass && o.Class != string(status) && o.Class != record.RunsClass
			if isCase {
				n.Cases[o.Class] = status
			}
			if isCase || o.Part || searched.Runs() == 0 {
				n.Counts[status]++
			}
			if isCase && status == reports.Passed && o.Invalid() {
				n.Accepted++
			}
		}
	}
	maps.DeleteFunc(n.Counts, func(_ reports.Status, count int) bool { return count == 0 })
	return n
}

// addNight adds a night, or replaces an earlier state of it.
func (m *Memory) addNight(n night, s reports.Suite) {
	m.Nights = slices.DeleteFunc(m.Nights, func(other night) bool { return other.Started.Equal(n.Started) })
	m.followClasses(n)
	m.Nights = append(m.Nights, n)
	slices.SortStableFunc(m.Nights, func(a, b night) int { return a.Started.Compare(b.Started) })
	m.Nights = m.Nights[max(0, len(m.Nights)-maxNights):]

	later := map[string]int{}
	for i, other := range slices.Backward(m.Nights) {
		if later[other.Name] >= detailedNights {
			m.Nights[i].Cases = nil
		}
		later[other.Name]++
	}

	if !s.Started.Before(m.Latest[s.Name].Started) {
		s.Findings = nil
		s.OtherDirs = nil
		s.Outcomes = slices.DeleteFunc(slices.Clone(s.Outcomes), func(o reports.Outcome) bool {
			return o.Status == reports.Passed
		})
		m.Latest[s.Name] = s
	}
	maps.DeleteFunc(m.Latest, func(_ string, last reports.Suite) bool { return n.Started.Sub(last.Started) > retired })
}

// followClasses renames the test cases of a job's earlier nights, so that each keeps its line on the page.
func (m *Memory) followClasses(n night) {
	tonight := slices.Sorted(maps.Keys(n.Cases))
	for _, earlier := range m.Nights {
		if earlier.Name != n.Name {
			continue
		}
		for class, status := range maps.Clone(earlier.Cases) {
			if current := m.classAmong(tonight, class); earlier.Cases[current] == "" {
				delete(earlier.Cases, class)
				earlier.Cases[current] = status
			}
		}
	}
}

// leftOut returns the outcomes of the job's last night that did not pass, that no row stands for, and whose test cases
// a night has not run.
func (m *Memory) leftOut(n night) []reports.Outcome {
	return slices.DeleteFunc(slices.Clone(m.Latest[n.Name].Outcomes), func(o reports.Outcome) bool {
		return o.ID == "" || n.Cases[o.Class] != "" || m.hasRow(o)
	})
}

// KeepFailure adds a night that could not start; see [record.NotStarted].
func (m *Memory) KeepFailure(s reports.Suite) error {
	if !m.writable() {
		return m.refusal()
	}
	m.addNight(nightOf(s, record.Tally{}), s)
	return m.publish()
}

// forgetFailures removes the failures that the next night of their job may never replace. A merge without shards has no
// name, and the name of a job that has never run may be its mistake. They stay until the morning has shown them.
func (m *Memory) forgetFailures(n night, merged bool) {
	const morning = 20 * time.Hour
	for name, last := range m.Latest {
		hasRun := func(other night) bool { return other.Name == name && other.Status != reports.Broken }
		unknown := name == "" || notStarted(last) && !slices.ContainsFunc(m.Nights, hasRun)
		resumed := name == n.Name && notStarted(last) && last.Started.After(n.Started)
		if resumed {
			m.Nights = slices.DeleteFunc(m.Nights, func(other night) bool { return other.Started.Equal(last.Started) })
		}
		replaced := resumed || name == "" && merged
		if shown := n.Started.Sub(last.Started) > morning; replaced || unknown && shown {
			delete(m.Latest, name)
		}
	}
}

func notStarted(s reports.Suite) bool {
	return len(s.Outcomes) == 1 && s.Outcomes[0].Part && s.Outcomes[0].Class == record.StartClass
}

// completeNights adds the last runs of the nights that were killed.
func (m *Memory) completeNights(ctx context.Context) {
	var pending []night
	for i, n := range m.Nights {
		if n.Pending != "" {
			pending = append(pending, n)
			m.Nights[i].Pending = ""
		}
	}
	for _, n := range pending {
		if err := m.complete(ctx, filepath.Join(m.path, n.Pending), n.Started); err != nil {
			m.warn("the night of %s did not finish, and its last run could not be checked: %v",
				n.Started.UTC().Format(time.DateTime), err)
		}
	}
}

func (m *Memory) complete(ctx context.Context, dir string, started time.Time) error {
	gone := fmt.Errorf("it is no longer in %s", dir)
	if !record.Exists(dir) {
		return gone
	}
	r, err := record.Load(ctx, m.sys, dir)
	if err != nil {
		return err
	}
	if !r.Result().Started.Equal(started) {
		return gone
	}
	reported := r.Background
	r.Background = m.Recall(dir, r.Result().Night, nil)
	r.Background.Tickets = reported.Tickets
	return m.Keep(dir, r.Result(), true)
}

// isActive reports whether a job has run lately, alone or merged with others.
func (m *Memory) isActive(job string) bool {
	for name := range m.Latest {
		if strings.Contains("+"+name+"+", "+"+job+"+") {
			return true
		}
	}
	return false
}
