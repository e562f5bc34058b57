package reproducer

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/story"
)

// A Run is what an invalid run says about one of its findings.
type Run struct {
	Dir  string
	Test history.Test

	finding checking.Finding
	// workload is the one whose calls showed the finding, if the run had several.
	workload string
	about    string
	// elapsed is how long the load had lasted at the violation.
	elapsed time.Duration
	// calm says that no fault was near the violation.
	calm bool
	// round has all faults that began before the violation.
	round round
}

// Open reads the run in a directory, as [Of] does. It also takes a finding that the run's others have hidden.
func Open(dir, signature string) (*Run, error) {
	stored, err := readRun(dir)
	if err != nil {
		return nil, err
	}
	run, err := Of(dir, stored.History, stored.Results, signature)
	if err != nil {
		if run, err = Of(dir, stored.History, stored.Results, ""); err == nil {
			run.finding = checking.Finding{Signature: signature}
		}
	}
	return run, err
}

// Conditions returns what the run in a directory had had when it showed a signature.
func Conditions(dir, signature string) (*reports.Conditions, error) {
	stored, err := readRun(dir)
	if err != nil {
		return nil, err
	}
	shown := history.Never // unless the stored results know that signature, and its time
	if result, err := resultWith(stored.History, stored.Results, signature); err == nil {
		shown = cmp.Or(result.Findings[0].At, shown)
	}
	return stored.Summarize().Conditions.Until(shown), nil
}

func readRun(dir string) (reports.Run, error) {
	h, _, err := history.ReadDir(dir)
	if err != nil {
		return reports.Run{}, err
	}
	stored, err := reports.ReadResults(dir)
	return reports.Run{Dir: dir, History: h, Results: stored.Results}, err
}

// Of returns a run for its finding with a signature or, if that is empty, for its earliest one. That is nearest to
// the cause: later ones often need further luck.
func Of(dir string, h *history.History, results []checking.Result, signature string) (*Run, error) {
	result, err := resultWith(h, results, signature)
	if err != nil {
		return nil, err
	}
	test, _ := h.Test()
	r := &Run{Dir: dir, Test: test, finding: result.Findings[0], workload: result.Workload}

	explained := story.Of(h, []checking.Result{result})
	at := cmp.Or(explained.At, h.End())
	load, _ := h.Notes().Phase(history.PhaseLoad)
	r.about = explained.Headline
	r.calm = explained.Calm
	r.elapsed = max(0, min(cmp.Or(r.finding.At, at), load.To, h.End())-load.From)
	r.round = roundOf(h, at, explained.Facts)
	return r, nil
}

// resultWith returns an invalid result with only the finding that [Of] describes.
func resultWith(h *history.History, results []checking.Result, signature string) (first checking.Result, _ error) {
	if counted := checking.Counted(results); signature == "" && checking.Worst(counted) == checking.Invalid {
		results = counted
	}
	var all []string
	at := func(f checking.Finding) time.Duration { return cmp.Or(f.At, history.Never) }
	for _, result := range results {
		for _, f := range result.Violations(h) {
			f.Signature = cmp.Or(f.Signature, result.Checker)
			all = append(all, f.Signature)
			wanted := signature == "" || f.HasSignature(signature)
			if wanted && (first.Findings == nil || at(f) < at(first.Findings[0])) {
				first = result
				first.Findings = []checking.Finding{f}
			}
		}
	}

	slices.Sort(all)
	switch {
	case all == nil:
		return first, errors.New("the run has no violation")
	case first.Findings == nil:
		return first, fmt.Errorf("the run has no finding %s, but %s", signature, strings.Join(slices.Compact(all), ", "))
	}
	return first, nil
}

// Avoided returns the signatures of the known bugs that the run avoided or deferred, but that its schedule does not.
// A recorded power failure still keeps its names, so a finding with such a bug's signature has another cause.
func (r *Run) Avoided() (signatures []string) {
	for _, b := range r.Test.KnownBugs {
		if trigger := cmp.Or(b.Avoided, b.Deferred); trigger != "" && !strings.HasPrefix(trigger, target.LostName) {
			signatures = append(signatures, b.Signatures...)
		}
	}
	return signatures
}

// maxAbout limits the description of a violation.
const maxAbout = 400

// Seeded returns the reproducer that repeats the run from its seed. flags are its options that are not defaults.
func (r *Run) Seeded(flags Flags) Reproducer {
	// Tomorrow's default version may have the fix, and other faults may choose another fleet.
	supplied := flags["source"]+flags["program"]+flags["image"] != ""
	if !supplied && strings.HasPrefix(r.Test.Target, flags["target"]+"@v") {
		flags = flags.with("target", r.Test.Target)
	}
	flags = flags.with("fleet", cmp.Or(flags["fleet"], r.Test.Fleet))

	if reports.Expectation(r.Test.Options["expect"]).AllowsViolation() && flags["bug"] == "" {
		flags = flags.with("known-bugs", cmp.Or(flags["known-bugs"], "fail")) // as the expectation implied
	}
	// Other bugs must not pass for this one. If it only has the same symptom, the run may need another one's trigger.
	known := r.finding.Known
	if known != nil && known.Identifiable() && flags["known-bugs"] == "fail" {
		flags["known-bugs"] = "fail:" + known.Name()
	}
	if input := filepath.Join(r.Dir, ledger.InputFile); exists(input) { // the run may have been moved
		flags["ledger"] = input
	}

	seeded := Reproducer{About: foreign.Clip(r.about, maxAbout), Finding: r.finding.Signature}.With(flags)
	seeded.NoteOrigins(r.Test.Randomized)
	if r.Test.RaceDetector || strings.Contains(r.Test.Target, "+race") {
		seeded.Needs = []string{string(checking.RaceDetector)}
	}
	return seeded
}

// Ways returns the ways to repeat a run that has not been shrunk: from its seed, and from its last faults.
func (r *Run) Ways(seeded Reproducer) []Reproducer {
	replays := seeded.replaying(r.round)
	return append([]Reproducer{seeded}, replays[:min(1, len(replays))]...)
}

func (r Reproducer) replaying(recorded round) (all []Reproducer) {
	limit, _ := time.ParseDuration(r.Flags["time-limit"]) // a run has accepted it
	windows := recorded.windows()
	for i, w := range windows {
		if i == 0 || i == len(windows)-1 && len(w.steps) > len(windows[0].steps) {
			all = append(all, candidate{r.Settings(), w}.reproducer(r, limit))
		}
	}
	return all
}
