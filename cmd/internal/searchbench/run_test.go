package searchbench

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// A run is what a part stores of one run. Times are in seconds.
type run struct {
	Seed   uint64         `json:"seed"`
	Nodes  int            `json:"nodes"`
	Status reports.Status `json:"status"`
	// Elapsed includes the start of the cluster, the checkers, and the search's own work.
	Elapsed float64 `json:"took"`
	Load    float64 `json:"load,omitempty"`
	// Bugs are those that were on. Triggered has the time of each one's first trigger.
	Bugs       []string           `json:"bugs"`
	Triggered  map[string]float64 `json:"triggered,omitempty"`
	Violations []violation        `json:"violations,omitempty"`
}

type violation struct {
	Signature string  `json:"signature"`
	At        float64 `json:"at"`
	// Known says that the run has identified it as a bug of the unmodified server.
	Known bool `json:"known,omitempty"`
}

func seconds(d time.Duration) float64 { return math.Round(10*d.Seconds()) / 10 }

// aroundLoad is how much longer than its load a run without a violation usually takes.
const aroundLoad = 8

// exposure returns the time that the run adds to the exposure of its bugs. A broken cluster can hold a run up for
// minutes after its load. A search for a single bug does not lose that time before it has found the bug.
func (r run) exposure() time.Duration {
	elapsed := r.Elapsed
	if len(r.Violations) > 0 && r.Load > 0 {
		elapsed = min(elapsed, r.Load+aroundLoad)
	}
	return time.Duration(elapsed * float64(time.Second))
}

// observe adds what a history and its results show.
func (r *run) observe(h *history.History, results []checking.Result) {
	test, _ := h.Test()
	r.Seed = test.Seed
	r.Nodes = len(test.Nodes)
	r.Bugs = strings.FieldsFunc(test.Bug, func(c rune) bool { return c == ',' })

	r.Triggered = map[string]float64{}
	for _, step := range slices.Backward(h.Notes().LoggedSteps) {
		if step.What.What == history.StepBugTriggered {
			r.Triggered[step.What.Bug] = seconds(step.At)
		}
	}
	for _, result := range results {
		for _, f := range result.Violations(h) {
			at := cmp.Or(f.At, h.End())
			if f.Repeats > 0 { // the last may have been at any time
				at = h.End()
			}
			r.Violations = append(r.Violations, violation{cmp.Or(f.Signature, result.Checker), seconds(at), f.Known != nil})
		}
	}
}

// logDelay is how long a trigger may take from a node's log into the history.
const logDelay = 2

// suspects returns the bugs that can have caused a violation.
func (r run) suspects(v violation) (bugs []string) {
	for _, bug := range r.Bugs {
		at, triggered := r.Triggered[bug]
		if triggered && !v.Known && at <= v.At+logDelay && canCause(bug, v.Signature) {
			bugs = append(bugs, bug)
		}
	}
	return bugs
}

// found reports whether a bug is the only suspect of a violation.
func (r run) found(bug string) bool {
	return slices.ContainsFunc(r.Violations, func(v violation) bool { return slices.Equal(r.suspects(v), []string{bug}) })
}

// suspected reports whether a bug is among the suspects of a violation.
func (r run) suspected(bug string) bool {
	return slices.ContainsFunc(r.Violations, func(v violation) bool { return slices.Contains(r.suspects(v), bug) })
}

// A series is all parts of one design for one set of a server's bugs.
type series struct{ dir, server, set string }

func (s series) path(seed string) string {
	return filepath.Join(s.dir, s.server+"-"+s.set+"-"+seed+".jsonl")
}

// createPart refuses a seed that the series has, because its search would not be independent.
func (s series) createPart(seed uint64) (*os.File, error) {
	if err := os.MkdirAll(s.dir, 0o755); err != nil {
		return nil, err
	}
	return os.OpenFile(s.path(strconv.FormatUint(seed, 10)), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
}

// read returns the runs of all parts.
func (s series) read() (runs []run, err error) {
	paths, err := filepath.Glob(s.path("*"))
	if err != nil {
		return nil, err
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		for line := range bytes.Lines(text) {
			var r run
			if err := json.Unmarshal(line, &r); err != nil {
				return nil, fmt.Errorf("%s: %w", path, err)
			}
			runs = append(runs, r)
		}
	}
	return runs, nil
}
