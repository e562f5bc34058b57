// Package memory is the directory that outlives a night. It has the findings of all nights with their evidence, the
// reports of the latest nights, the ledgers of searches, and the page that shows them.
//
// Package tracking decides the state of a finding. This package only stores it, in plain files that survive a CI cache.
package memory

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/dirlock"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/reports"
)

// The contents of the directory. The state is written twice, so that one damaged file costs nothing.
const (
	File        = "memory.json"
	backupFile  = "memory.backup.json"
	nightsDir   = "nights"
	findingsDir = "findings"
	ledgersDir  = "ledgers"
)

const version = 1

// These bound the state. Open findings are never forgotten.
const (
	maxNights      = 1000
	detailedNights = 30 // of each job, with the status of each test case
	maxClosed      = 300
)

// retired is the time after which a job that has not run is forgotten. A job may run weekly.
const retired = 8 * 24 * time.Hour

// state is the content of [File].
type state struct {
	Version  int       `json:"version"`
	Findings []finding `json:"findings"`
	Nights   []night   `json:"nights"` // oldest first
	// Latest has, by the name of its job, the last result without its findings and its passed outcomes.
	Latest map[string]reports.Suite `json:"latest"`
	// Sizes has the bytes of each stored run or night, by its directory.
	Sizes map[string]int64 `json:"sizes"`
	// Linked says that the links of the stored pages have been repaired.
	Linked bool `json:"linked,omitempty"`
}

type finding struct {
	tracking.Finding
	// Added is the night that last changed it. Before is what it was until then, or nil if it did not
	// exist. With them, a night that is added again replaces itself.
	Added  string            `json:"added"`
	Before *tracking.Finding `json:"before,omitempty"`
}

type night struct {
	Name    string                 `json:"name"`
	Started time.Time              `json:"started"`
	Status  reports.Status         `json:"status"`
	Counts  map[reports.Status]int `json:"counts"`
	// Cases has the worst status of each class of test cases.
	Cases map[string]reports.Status `json:"cases,omitempty"`
	// Pending is the job's directory, relative to the memory, until the night is complete.
	Pending string `json:"pending,omitempty"`
}

// unsafe matches what a name of a file must not contain.
var unsafe = regexp.MustCompile(`[^A-Za-z0-9._+-]+|^\.+`)

// dir returns the directory of the night's reports.
func (n night) dir() string {
	name := unsafe.ReplaceAllString(n.Name, "-")
	return filepath.Join(nightsDir, fmt.Sprintf("%s-%.100s", n.Started.UTC().Format("20060102T150405.000"), name))
}

func evidenceOf(e tracking.Example) string { return filepath.Join(findingsDir, e.ID) }

// Options say how a job uses a memory.
type Options struct {
	// Limit is the size of the directory, in bytes.
	Limit int64
	// ReadOnly is set for a shard, whose merge adds the night.
	ReadOnly bool
}

// A Memory implements [record.Memory].
type Memory struct {
	Options
	state
	path string
	sys  record.System
	// unusable says why nothing may be written.
	unusable error
	unlock   func() error
	warnings []string
}

// Open reads and locks a memory. It does not fail, because no fault of the memory may keep a night from running:
// [Memory.Recall] has its warnings, and [Memory.Keep] its error.
func Open(ctx context.Context, sys record.System, path string, o Options) *Memory {
	m := &Memory{Options: o, path: path, sys: sys, unlock: func() error { return nil }}
	if !o.ReadOnly {
		m.unusable = m.lock()
	}
	m.read()
	if m.Latest == nil {
		m.Latest = map[string]reports.Suite{}
	}
	if m.writable() {
		m.takeStock()
		if !m.Linked {
			m.repairEarlierLinks()
			m.Linked = true
		}
		m.completeNights(ctx)
	}
	return m
}

func (m *Memory) writable() bool { return !m.ReadOnly && m.unusable == nil }

func (m *Memory) lock() error {
	if err := os.MkdirAll(m.path, 0o755); err != nil {
		return err
	}
	page, _ := os.ReadFile(filepath.Join(m.path, reports.IndexFile)) // there may be none
	page = bytes.Trim(page, "\x00")                                  // as after a power failure
	if !bytes.HasPrefix(page, []byte(pageStart)) && !strings.HasPrefix(pageStart, string(page)) {
		return fmt.Errorf("its %s is not the page of a memory; give --memory a directory of its own", reports.IndexFile)
	}
	unlock, err := dirlock.Try(m.path)
	if err == nil {
		m.unlock = unlock
	}
	return err
}

// Close unlocks the directory.
func (m *Memory) Close() error { return m.unlock() }

func (m *Memory) warn(format string, args ...any) {
	m.warnings = append(m.warnings, fmt.Sprintf(format, args...))
}

// read reads the first copy of the state that is whole, and sets damaged ones aside.
func (m *Memory) read() {
	for _, name := range []string{File, backupFile} {
		path := filepath.Join(m.path, name)
		switch s, err := readState(path); {
		case s.Version > version:
			m.unusable = fmt.Errorf("%s has version %d, but this sunder reads only version %d", path, s.Version, version)
			m.warn("%v", m.unusable)
			return
		case err == nil:
			m.state = s
			return
		case !errors.Is(err, fs.ErrNotExist):
			m.warn("%s is damaged: %v", path, err)
			if m.writable() {
				m.unusable = m.sys.Copy(path+".damaged", path)
			}
		}
	}
	m.warn("%s has no memory of earlier nights, so every finding is new. Unless this is the first night, make sure "+
		"that the job keeps that directory", m.path)
}

func readState(path string) (s state, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return s, err
	}
	if err := json.Unmarshal(text, &s); err != nil {
		return s, err
	}
	if s.Version < 1 || s.Latest == nil || s.Sizes == nil {
		return s, errors.New("it lacks the fields of a memory")
	}
	for _, f := range s.Findings {
		for _, e := range append(f.Examples(), cmp.Or(f.Before, &f.Finding).Examples()...) {
			if e.ID == "" || unsafe.MatchString(e.ID) {
				return s, fmt.Errorf("%q is not the name of a run", e.ID)
			}
		}
	}
	return s, nil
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
	told := r.Background
	r.Background = m.Recall(dir, r.Result().Night)
	r.Background.Tickets = told.Tickets
	return m.Keep(dir, r.Result(), true)
}

// Recall implements [record.Memory].
func (m *Memory) Recall(dir, night string) record.Background {
	b := record.Background{Evidence: relative(dir, filepath.Join(m.path, findingsDir)), Warnings: m.warnings}
	for _, f := range m.before(night) {
		f.Sources = slices.Clone(f.Sources)
		b.Findings = append(b.Findings, f.Finding)
	}
	b.Findings = tracking.Migrated(b.Findings)
	for _, f := range b.Findings {
		for i, s := range f.Sources {
			if !m.isActive(s.Job) {
				f.Sources[i].Job = ""
			}
		}
	}
	return b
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

// before returns the findings without what a night has added to them.
func (m *Memory) before(night string) (all []finding) {
	for _, f := range m.Findings {
		switch {
		case f.Added != night:
			all = append(all, f)
		case f.Before != nil:
			all = append(all, finding{Finding: *f.Before})
		}
	}
	return all
}

// relative returns the path from one directory to another.
func relative(from, to string) string {
	absFrom, fromErr := filepath.Abs(from)
	absTo, toErr := filepath.Abs(to)
	path, err := filepath.Rel(absFrom, absTo)
	if errors.Join(fromErr, toErr, err) != nil {
		return to
	}
	return path
}

// Keep implements [record.Memory].
func (m *Memory) Keep(dir string, r record.Result, complete bool) error {
	if !m.writable() {
		return m.refusal()
	}

	named := r.Suite
	named.Name = r.Series
	n := nightOf(named, r.Tally)
	if !complete {
		n.Pending = relative(m.path, dir)
	}
	if r.Partial {
		named.Outcomes = slices.Concat(named.Outcomes, m.leftOut(n))
		n.Status = named.Worst()
	}
	m.forgetFailures(n, r.Merged)
	m.addNight(n, named)
	m.addFindings(r)

	// The state comes first, because the copies may fill the disk.
	err := errors.Join(m.save(File), m.storeEvidence(dir, r.Tracked), m.storeLedger(dir))
	if complete {
		err = errors.Join(err, m.storeNight(n, dir, r))
	}
	return errors.Join(err, m.prune(), m.publish())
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

// refusal returns the error of a night that is not added. It is nil for a shard.
func (m *Memory) refusal() error {
	if m.ReadOnly {
		return nil
	}
	return fmt.Errorf("the night was not added to %s: %w", m.path, m.unusable)
}

// publish writes the state and the page. A page that cannot be replaced is removed, because it may be green.
func (m *Memory) publish() error {
	err := errors.Join(m.save(File), m.save(backupFile))
	page := filepath.Join(m.path, reports.IndexFile)
	if pageErr := m.sys.Replace(page, m.writePage); pageErr != nil {
		return errors.Join(err, pageErr, m.sys.Remove(page))
	}
	return err
}

func (m *Memory) save(name string) error {
	m.Version = version
	return m.sys.Replace(filepath.Join(m.path, name), func(w io.Writer) error {
		return json.NewEncoder(w).Encode(m.state)
	})
}

// nightOf counts the runs of a result. Those of a search are in its tally, because its outcomes are findings.
func nightOf(s reports.Suite, searched record.Tally) night {
	n := night{Name: s.Name, Started: s.Started, Status: s.Worst(), Cases: map[string]reports.Status{}}
	n.Counts = map[reports.Status]int{
		reports.Passed: searched.Valid, reports.Failed: searched.Invalid,
		reports.Unknown: searched.Unknown, reports.Broken: searched.Errors,
	}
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
		}
	}
	maps.DeleteFunc(n.Counts, func(_ reports.Status, count int) bool { return count == 0 })
	return n
}

// addNight adds a night, or replaces an earlier state of it.
func (m *Memory) addNight(n night, s reports.Suite) {
	m.Nights = slices.DeleteFunc(m.Nights, func(other night) bool { return other.Started.Equal(n.Started) })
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

func (m *Memory) addFindings(r record.Result) {
	m.Findings = m.before(r.Night)
	for _, t := range r.Tracked {
		f := finding{Finding: t.Stored(m.commandOf), Added: r.Night}
		same := func(old finding) bool { return old.Key() == t.Key() }
		replaced := func(old finding) bool { return old.Target == t.Target && slices.Contains(t.Replaces, old.Signature) }
		i := slices.IndexFunc(m.Findings, same)
		if i < 0 {
			i = slices.IndexFunc(m.Findings, replaced)
		}
		if i >= 0 {
			f.Before = new(m.Findings[i].Finding)
			m.Findings[i] = f
		} else {
			m.Findings = append(m.Findings, f)
		}
		m.Findings = slices.DeleteFunc(m.Findings, replaced)
	}

	slices.SortStableFunc(m.Findings, func(a, b finding) int { return b.Night.Compare(a.Night) })
	closed := 0
	m.Findings = slices.DeleteFunc(m.Findings, func(f finding) bool {
		if f.Active() {
			return false
		}
		closed++
		return closed > maxClosed
	})
}

// commandOf returns the command of one of tonight's runs, with the paths that its files have in the memory.
func (m *Memory) commandOf(e tracking.Example) string {
	return record.Relocate(e.Command, m.absolute(), map[string]string{e.Dir: evidenceOf(e)})
}

// absolute returns the path of the memory for a command, which may be run in any directory.
func (m *Memory) absolute() string {
	path, err := filepath.Abs(m.path)
	if err != nil {
		return m.path
	}
	return path
}
