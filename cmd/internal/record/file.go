package record

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/coverage"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// version is the version of the file's format.
const version = 2

// An entry is one line of the file. It depends on no line other than its job's plan, so a damaged one costs little.
type entry struct {
	// The first line has the version, and the number of lines that were written with it.
	Version int  `json:"version,omitempty"`
	Lines   int  `json:"lines,omitempty"`
	Merged  bool `json:"merged,omitempty"`

	Background *Background      `json:"background,omitempty"`
	Problem    *reports.Outcome `json:"problem,omitempty"`
	Warning    string           `json:"warning,omitempty"`
	Reported   bool             `json:"reported,omitempty"`

	// Job is the number, from 1, of the job that the remaining fields are about.
	Job  int   `json:"job,omitempty"`
	Plan *Plan `json:"plan,omitempty"`
	// Attempt replaces the one with its number, if there is one.
	Attempt    *Attempt                      `json:"attempt,omitempty"`
	Remark     *Remark                       `json:"remark,omitempty"`
	Obstacle   *tracking.Obstacle            `json:"obstacle,omitempty"`
	Unexecuted map[string]coverage.FileLines `json:"unexecuted,omitzero"`
	State      State                         `json:"state,omitempty"`
	Failure    string                        `json:"failure,omitempty"`
	Elapsed    time.Duration                 `json:"took_ns,omitempty"`
}

// encode writes the whole record.
func (r Record) encode(w io.Writer) error {
	entries := []entry{{Version: version, Merged: r.Merged}, {Background: &r.Background}}
	for _, p := range r.Problems {
		entries = append(entries, entry{Problem: &p})
	}
	for _, text := range r.Warnings {
		entries = append(entries, entry{Warning: text})
	}
	for i, j := range r.Jobs {
		entries = append(entries, entry{Job: i + 1, Plan: &j.Plan})
		for _, a := range j.Attempts {
			entries = append(entries, entry{Job: i + 1, Attempt: &a})
		}
		for _, remark := range j.Remarks {
			entries = append(entries, entry{Job: i + 1, Remark: &remark})
		}
		for _, obstacle := range j.Obstacles {
			entries = append(entries, entry{Job: i + 1, Obstacle: &obstacle})
		}
		if j.Unexecuted != nil {
			entries = append(entries, entry{Job: i + 1, Unexecuted: j.Unexecuted})
		}
		entries = append(entries, entry{Job: i + 1, State: j.State, Failure: j.Failure, Elapsed: j.Elapsed})
	}
	if r.Reported {
		entries = append(entries, entry{Reported: true})
	}
	entries[0].Lines = len(entries)

	encoder := json.NewEncoder(w)
	for _, e := range entries {
		if err := encoder.Encode(e); err != nil {
			return err
		}
	}
	return nil
}

// decode returns all that it can read of a file, and an error for the first part that it cannot.
func decode(text []byte) (r Record, damage error) {
	numbers := map[int]int{} // of the jobs in r, by their numbers in the file, which differ if a plan is lost
	lines, promised := 0, 0
	current := false // the first line has said that the file needs no migration
	for line := range bytes.Lines(text) {
		lines++
		var e entry
		err := json.Unmarshal(line, &e)
		if newer := history.CheckVersion(e.Version, version); newer != nil {
			return Record{}, newer
		}
		current = current || e.Version == version
		if err == nil && !current {
			err = e.migrate(line)
		}
		if err == nil {
			if e.Plan != nil {
				numbers[e.Job] = len(r.Jobs) + 1
			}
			e.Job = numbers[e.Job]
			promised = max(promised, e.Lines)
			err = r.apply(e)
		}
		switch torn := !bytes.HasSuffix(line, []byte("\n")) && lines > promised; {
		case err == nil || damage != nil:
		case torn: // the job never acted on this line
			r.warn("the last line of %s is incomplete; its runs were read from their directories", reports.RecordFile)
		default:
			damage = fmt.Errorf("line %d is damaged: %w", lines, err)
		}
	}
	if damage == nil && (promised == 0 || lines < promised) {
		damage = errors.New("lines are missing")
	}
	return r, damage
}

// apply adds an entry to the record.
func (r *Record) apply(e entry) error {
	switch {
	case e.Version > 0:
		r.Merged = e.Merged
	case e.Background != nil:
		if err := e.Background.Rows.Validate(); err != nil {
			return err
		}
		r.Background = *e.Background
	case e.Problem != nil:
		e.Problem.Status = reports.Broken
		r.Problems = append(r.Problems, *e.Problem)
	case e.Warning != "":
		r.warn("%s", e.Warning)
	case e.Reported:
		r.Reported = true
	case e.Plan != nil:
		if err := e.Plan.validate(); err != nil {
			return err
		}
		r.Jobs = append(r.Jobs, Job{Plan: *e.Plan, State: Running})
	case e.Job < 1 || e.Job > len(r.Jobs):
		return errors.New("it belongs to no plan")
	default:
		return r.Jobs[e.Job-1].apply(e)
	}
	return nil
}

func (j *Job) apply(e entry) error {
	j.Elapsed = max(j.Elapsed, e.Elapsed)
	switch {
	case e.State != "":
		j.State = e.State
		j.Failure = e.Failure
	case e.Unexecuted != nil:
		j.Unexecuted = e.Unexecuted
	case e.Remark != nil:
		j.Remarks = append(j.Remarks, *e.Remark)
	case e.Obstacle != nil:
		j.Obstacles = append(j.Obstacles, *e.Obstacle)
	case e.Attempt != nil:
		if err := e.Attempt.validate(j.Plan); err != nil {
			return err
		}
		i, found := slices.BinarySearchFunc(j.Attempts, e.Attempt.Number, func(a Attempt, number int) int {
			return cmp.Compare(a.Number, number)
		})
		if !found {
			j.Attempts = slices.Insert(j.Attempts, i, Attempt{})
		}
		j.Attempts[i] = *e.Attempt
	default:
		return errors.New("it has no known field")
	}
	return nil
}

// maxShards bounds the outcomes for missing shards.
const maxShards = 100_000

func (p Plan) validate() error {
	switch {
	case p.Shard < 0 || p.Shard > p.Shards || p.Shards > maxShards:
		return fmt.Errorf("there is no shard %d of %d", p.Shard, p.Shards)
	case p.Kind == Search && !p.Imported && len(p.Cases) != 1:
		return fmt.Errorf("a search has one test case, not %d", len(p.Cases))
	}
	return nil
}

func (a Attempt) validate(p Plan) error {
	switch {
	case !slices.Contains([]Role{OfCase, Unplanned, OfSearch, Replay, Repeat, OfBase}, a.Role):
		return fmt.Errorf("unknown role %q", a.Role)
	case a.hasCase() && (a.Case < 0 || a.Case >= len(p.Cases)):
		return fmt.Errorf("the plan has no test case %d", a.Case)
	case a.Dir != "" && !filepath.IsLocal(a.Dir):
		return fmt.Errorf("%q is outside the directory", a.Dir)
	}
	for end := a.End; end != nil; end = end.Excused {
		if !slices.Contains(reports.Statuses(), end.Status) {
			return fmt.Errorf("unknown status %q", end.Status)
		}
	}
	return nil
}
