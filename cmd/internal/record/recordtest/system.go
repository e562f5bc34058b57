// Package recordtest has stand-in runs for the tests of suites, searches and merges. Only tests import it.
package recordtest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/repeats"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/story"
)

// A Run says what a stand-in run does. The zero value is valid.
type Run struct {
	// Signatures make it invalid. Behind are found only once those are accepted.
	Signatures, Behind []string
	// Reason makes it unknown, if it has no signature that is not accepted.
	Reason checking.Reason
	// Server and Variant say what it tests. The default is "raft".
	Server, Variant string
	// Formerly is the former signature of each of them.
	Formerly string
	Known    *history.KnownBug // the bug that has their symptom
	Story    *story.Story      // what its report says about its cause
	// Faults are the families of its faults, and Episodes counts those of the tolerated finding [Tolerated].
	Faults   []string
	Episodes int
	// CannotStart ends it before it writes anything, and Dies after it has written its history.
	CannotStart, Dies bool
	// FailedFast says that its violation ended the load.
	FailedFast bool
}

// Tolerated is the signature of a known bug.
const Tolerated = "log/known"

// Shrinker returns a shrinker with the default settings, which lacks a runner.
func Shrinker() reproducer.Shrinker {
	return reproducer.Shrinker{
		Budget: reproducer.DefaultBudget, Tries: reproducer.DefaultTries, Need: reproducer.DefaultNeed,
	}
}

// Plan is a [repeats.Repeater].Plan that runs the reproducer of an example, or else five nodes without faults.
func Plan(_ string, s tracking.Source, dir string) (run repeats.Run, err error) {
	run.AtMost = time.Hour
	run.Reproducer = reproducer.Reproducer{Finding: s.Example.Signature, Nemesis: "none"}
	run.Reproducer.Flags = reproducer.Flags{"nodes": "5"}
	if s.Example.Measured {
		run.Reproducer, err = reproducer.ReadStored(filepath.Join(dir, reproducer.File))
	}
	return run, err
}

// System is a [record.System] that starts no process and syncs no file. It is not safe for concurrent use.
type System struct {
	record.Machine
	// Next chooses what the run with these arguments does.
	Next func(args []string) Run
	// BeforeWrite, if set, is called before each change of the disk, and may fail it. grows says that it needs space.
	BeforeWrite func(grows bool) error
	// Recorded, if set, is called when a run has written its history.
	Recorded func(Run)
	// KnownBugs go into each history.
	KnownBugs []history.KnownBug

	// Calls has the arguments of all runs, and Swept the directories that were swept.
	Calls [][]string
	Swept []string
	dirs  int
}

// write makes one change of the disk.
func (s *System) write(grows bool, change func() error) error {
	if s.BeforeWrite != nil {
		if err := s.BeforeWrite(grows); err != nil {
			return err
		}
	}
	return change()
}

// NewDir implements [record.System]. Two systems choose the same names, as two machines may.
func (s *System) NewDir(out string, _ []string) (dir string, err error) {
	err = s.write(true, func() error {
		s.dirs++
		dir, err = sunder.MakeDir(filepath.Join(out, fmt.Sprintf("run-%04d", s.dirs)))
		return err
	})
	return dir, err
}

// Run implements [record.System].
func (s *System) Run(ctx context.Context, dir string, args []string) (child.Ended, error) {
	s.Calls = append(s.Calls, args)
	run := s.Next(args)
	end := child.Ended{Code: child.Error, Dir: filepath.Base(dir), Stderr: "no engine"}
	if started := !run.CannotStart && s.writeHistory(dir, run) == nil; !started {
		return end, nil
	}
	if s.Recorded != nil {
		s.Recorded(run)
	}
	if run.Dies {
		return end, errors.New("signal: killed")
	}

	results := run.results(nil, ctx.Err() != nil)
	if written := s.writeJSON(filepath.Join(dir, reports.ResultsFile), results) == nil; !written {
		return end, nil
	}
	end.Summary = &results.Summary
	switch {
	case s.writeJSON(filepath.Join(dir, reports.HTMLFile), nil) != nil:
	case results.Summary.CutShort:
		end.Code = child.Interrupted
	case results.Summary.Verdict == checking.Invalid:
		end.Code = child.Invalid
	case results.Summary.Verdict == checking.Unknown:
		end.Code = child.Unknown
	default:
		end.Code = child.Valid
	}
	return end, nil //nolint:nilerr // a failed write is an exit code
}

// testNote is the only line of a stand-in's history.
type testNote struct {
	At      int          `json:"at"`
	Process int          `json:"process"`
	Kind    string       `json:"kind"`
	F       string       `json:"f"`
	Value   history.Test `json:"value"`
}

func (s *System) writeHistory(dir string, run Run) error {
	text, err := json.Marshal(run)
	if err != nil {
		return err
	}
	options := map[string]string{"nodes": "5", "run": string(text)}
	test := history.Test{Version: 1, Target: "raft", KnownBugs: s.KnownBugs, Options: options}
	return s.writeJSON(filepath.Join(dir, history.File), testNote{0, history.Controller, "note", history.FTest, test})
}

func (s *System) writeJSON(path string, v any) error {
	return s.Replace(path, func(w io.Writer) error { return json.NewEncoder(w).Encode(v) })
}

func (r Run) results(accepted []string, cutShort bool) record.Results {
	s := reports.Summary{
		Target: cmp.Or(r.Server, "raft"), Variant: r.Variant, Started: time.Now(), Why: "<b>why</b>",
		KnownBugs: []string{"tolerated x"}, CutShort: cutShort, Story: r.Story,
	}
	isAccepted := func(signature string) bool { return slices.Contains(accepted, signature) }
	s.Signatures = slices.DeleteFunc(slices.Clone(r.Signatures), isAccepted)
	if len(s.Signatures) == 0 {
		s.Signatures = slices.DeleteFunc(slices.Clone(r.Behind), isAccepted)
	}
	if r.Reason == checking.NodeExited {
		s.Exits = []liveness.Exit{{Node: "n1", Log: []string{"fatal: last words"}}}
	}

	switch {
	case len(s.Signatures) > 0:
		s.Verdict = checking.Invalid
		s.Complete = []string{"log"}
	case cutShort && s.Exits == nil:
		s.Reason = checking.CutShort
	case r.Reason != "":
		s.Reason = r.Reason
	default:
		s.Verdict = checking.Valid
		s.Complete = []string{"log"}
	}

	s.Conditions = &reports.Conditions{Load: time.Minute, Faults: map[string]time.Duration{}, FailedFast: r.FailedFast}
	for _, family := range r.Faults {
		s.Conditions.Faults[family] = 0
	}
	if r.Episodes > 0 {
		s.Tolerated = []string{Tolerated}
		s.Counts = map[string]int{Tolerated: 3 * r.Episodes}
		s.Episodes = map[string]int{Tolerated: r.Episodes}
	}

	var findings []checking.Finding
	s.Formerly = map[string][]string{}
	for _, signature := range s.Signatures {
		s.Formerly[signature] = strings.Fields(r.Formerly)
		anomaly := checking.Anomaly{Why: "<b>" + signature + "</b> happened."}
		findings = append(findings, checking.Finding{Signature: signature, Anomaly: anomaly, Known: r.Known})
	}
	result := checking.Result{Checker: "log", Verdict: s.Verdict, Reason: s.Reason, Findings: findings}
	return record.Results{Summary: s, Results: []checking.Result{result}}
}

// Check implements [record.System]. A run without results was cut short.
func (s *System) Check(_ context.Context, dir string, accepted []string) (record.Results, error) {
	text, err := os.ReadFile(filepath.Join(dir, history.File))
	if err != nil {
		return record.Results{}, err
	}
	note, err := checking.Decode[testNote](text)
	if err != nil {
		return record.Results{}, err
	}
	run, err := checking.Decode[Run]([]byte(note.Value.Options["run"]))
	_, missing := os.Stat(filepath.Join(dir, reports.ResultsFile))
	return run.results(accepted, missing != nil), err
}

// Report implements [record.System].
func (s *System) Report(ctx context.Context, dir string) error {
	results, err := s.Check(ctx, dir, nil)
	if err != nil {
		return err
	}
	return s.writeJSON(filepath.Join(dir, reports.ResultsFile), results)
}

// Sweep implements [record.System].
func (s *System) Sweep(_ context.Context, dir string) error {
	s.Swept = append(s.Swept, filepath.Base(dir))
	return nil
}

// Append implements [record.System].
func (s *System) Append(path string, text []byte) error {
	return s.write(true, func() error {
		f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
		if err != nil {
			return err
		}
		_, err = f.Write(text)
		return errors.Join(err, f.Close())
	})
}

// Replace implements [record.System].
func (s *System) Replace(path string, write func(io.Writer) error) error {
	return s.write(true, func() error {
		var text bytes.Buffer
		if err := write(&text); err != nil {
			return err
		}
		_ = os.Remove(path) // ext4 would sync a file that is replaced
		return os.WriteFile(path, text.Bytes(), 0o644)
	})
}

// Remove implements [record.System].
func (s *System) Remove(path string) error {
	return s.write(false, func() error { return s.Machine.Remove(path) })
}

// Copy implements [record.System].
func (s *System) Copy(to, from string) error {
	return s.write(true, func() error { return s.Machine.Copy(to, from) })
}
