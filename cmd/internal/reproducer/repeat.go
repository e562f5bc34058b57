package reproducer

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/sunder-dev/sunder/harness/prose"
)

// MostInconclusive tries in a row end the attempt to rule out a finding.
const MostInconclusive = 3

// A Verdict says whether a server has a bug.
type Verdict string

// The verdicts.
const (
	Reproduced    Verdict = "reproduced"
	NotReproduced Verdict = "not reproduced"
	CannotTell    Verdict = "cannot tell"
	// OtherViolation says that no try showed the bug, but one was invalid. A bad fix may trade one bug for another.
	OtherViolation Verdict = "another violation"
)

// An Answer is a verdict with its evidence.
type Answer struct {
	Verdict Verdict
	// Why is a clause that follows the verdict.
	Why string
	// Dir is the run that has shown the finding or another, or else the last inconclusive one if that has a report.
	Dir string
	// Hit is the try that has reproduced it, and Way the reproducer of that try.
	Hit Try
	Way Reproducer
	// Clean counts the tries that could have shown it, and Luck is the chance that they have all missed it.
	Clean int
	Luck  float64
}

func (a Answer) String() string { return string(a.Verdict) + ": " + a.Why }

// Repeat tries some ways to show one finding in turn, until it knows the answer or has made the most tries.
//
// If they have no rate for the fleet on which they run, measure is called with that fleet once each way has had a try.
// It may be nil, and may return no hits.
func (t *Tester) Repeat(
	ctx context.Context, ways []Reproducer, most int, measure func(fleet string) (Rate, error),
) (a Answer, err error) {
	var invalid []Try
	defer func() {
		if a.Verdict != Reproduced && invalid != nil {
			a.Verdict = OtherViolation
			a.Why = fmt.Sprintf("no try showed the bug, but %d found %s", len(invalid), prose.List(invalid[0].found))
			a.Dir = invalid[0].Dir
		}
	}()

	rate := ways[0].Rate
	a.Verdict = CannotTell
	inconclusive := 0
	missing := make([]string, len(ways)) // why each way has had no clean try
	for n := 1; n <= most; n++ {
		way := (n - 1) % len(ways)
		r := ways[way]
		r.Rate = rate
		try, err := t.Try(ctx, r)
		if try.Hit != "" {
			return Answer{Verdict: Reproduced, Why: fmt.Sprintf("try %d %s", n, try), Dir: try.Dir, Hit: try, Way: r}, nil
		}
		if err != nil {
			return a, err
		}
		t.say("try %d: %s", n, try)
		if len(try.found) > 0 {
			invalid = append(invalid, try)
		}

		inconclusive++
		if try.MissingEvidence == "" {
			inconclusive = 0
			a.Clean++
		}
		if n <= len(ways) || try.MissingEvidence == "" {
			missing[way] = try.MissingEvidence
		}
		mayGoOn := inconclusive < MostInconclusive || t.Persistent && try.Judged && n < most
		if try.Refused && n == 1 || !mayGoOn {
			a.Verdict = CannotTell
			a.Why = try.MissingEvidence
			if try.Judged && t.KeepInconclusive {
				a.Dir = try.Dir
			}
			return a, nil
		}

		if try.Judged && !r.hasRateFor(try) {
			rate = Rate{}
		}
		if rate.Tries == 0 && measure != nil && n >= len(ways) && try.Judged {
			if rate, err = measure(try.fleet); err != nil {
				return a, err
			}
			measure = nil
		}

		a.conclude(rate, try)
		hopeless := rate.Hits == 0 && a.Clean >= LeastClean
		if (a.Verdict == NotReproduced || hopeless) && !t.Persistent {
			break
		}
	}

	if why := cmp.Or(missing...); why != "" && a.Verdict == NotReproduced { // the rate may be due to that way alone
		a.Verdict = CannotTell
		a.Why = why
	}
	return a, nil
}

// hasRateFor reports whether the tries that measured the rate had the fleet of a try, and no more faults than it.
func (r Reproducer) hasRateFor(try Try) bool {
	hasRandomFaults := r.Schedule == nil && r.Nemesis != "none"
	isNew := func(bug string) bool { return !slices.Contains(r.Rate.Avoided, bug) }
	if hasRandomFaults && slices.ContainsFunc(try.narrowed, isNew) && r.Rate.Hits > 0 {
		return false
	}
	return r.Rate.Fleet == "" || r.Rate.Fleet == try.fleet
}

// conclude sets the answer after a try without a hit.
func (a *Answer) conclude(rate Rate, last Try) {
	a.Luck = rate.luck(a.Clean)
	clean := prose.Count(a.Clean, "clean run")
	switch {
	case a.Clean == 0:
		a.Why = last.MissingEvidence
	case rate.Tries == 0:
		a.Why = clean + ", but it is not known how often these steps and settings show the bug on this fleet; " +
			"measure that with 'sunder repeat --measure' on a server that has the bug"
	case rate.Hits == 0:
		a.Why = fmt.Sprintf("%s, but the reproducer does not work here: on its own server, it had hits in %s", clean, rate)
	case !rate.rulesOut(a.Clean, mostLuck):
		a.Why = fmt.Sprintf("%s, but %d are needed after hits in %s", clean, rate.Needed(), rate)
	default:
		a.Verdict = NotReproduced
		a.Why = fmt.Sprintf("%s, against hits in %s; the chance that this is luck is %.2g %%. They rule out only rates "+
			"above %.0f %% of the tries, and more tries rule out lower ones",
			clean, rate, 100*a.Luck, math.Ceil(100*highestRate(a.Clean)))
	}
}

// HasServerOf reports whether a reproducer tests the very server on which another has shown its bug. named says that
// the user has chosen the server as another one, which decides if sunder cannot see all of it.
func (t *Tester) HasServerOf(ctx context.Context, r, own Reproducer, named bool) bool {
	tested, whole := t.identify(ctx, r, t.Pin)
	if own.Starts() != nil { // it may have been changed since
		return tested != "" && tested == own.Rate.Server && (whole || !named)
	}
	if r.Starts() != nil {
		return false
	}
	original, _ := t.identify(ctx, own, nil)
	sameName := r.Target == own.Target && r.Flags["bug"] == own.Flags["bug"]
	return sameName || tested != "" && tested == original
}

func (t *Tester) identify(ctx context.Context, r Reproducer, pin []string) (sum string, whole bool) {
	if t.Identify == nil {
		return "", false
	}
	return t.Identify(ctx, slices.Concat(r.Settings().Args(), pin))
}

// Control makes a few tries without the faults of a reproducer, and returns the first that is a hit or has no verdict.
// A hit shows a bug that needs no faults, which is probably another one. A reproducer without faults needs no control.
func (t *Tester) Control(ctx context.Context, r Reproducer) (_ Try, doubtful bool, _ error) {
	const controlTries = 3
	if r.Nemesis == "none" {
		return Try{}, false, nil
	}

	r.Schedule = nil
	r = r.With(r.Settings().without(faultFlags...).with("nemesis", "none"))
	for range controlTries {
		try, err := t.Try(ctx, r)
		t.say("try without faults: %s", try)
		if err != nil || try.Hit != "" || !try.Judged {
			return try, true, err
		}
	}
	return Try{}, false, nil
}
