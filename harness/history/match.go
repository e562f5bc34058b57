package history

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/prose"
)

// This file decides which entry of a list of known bugs a violation is. A target's bugs, accept files and tickets are
// such entries, and nothing else lets a run or a job pass a violation. It needs no history, so a job can apply it after
// a run's files are gone.

// A Violation is one finding of a run, as far as that decides which known bug it is.
type Violation struct {
	Signatures
	Circumstances
}

// Circumstances are what a run has observed of a finding, besides its signature.
type Circumstances struct {
	// Preconditions are those that held each time that it showed.
	Preconditions []Precondition `json:"preconditions,omitempty"`
	// Times says how often it showed. It is 0 if that is not known.
	Times int `json:"times,omitempty"`
	// At has the first of these times, and the others as far as the checker lists them.
	At []time.Duration `json:"at_ns,omitempty"`
	// Items counts what its checker was given, and Faults the faults of the run. Length is the duration of the run.
	Items  int           `json:"items,omitempty"`
	Faults int           `json:"faults,omitempty"`
	Length time.Duration `json:"length_ns,omitempty"`
}

// A Match is what a list of known bugs says about a violation.
type Match struct {
	// Bug is the entry that has its signature, and whose precondition it meets. It is nil if there is none.
	Bug *KnownBug
	// Excess says how the run exceeds that entry's bounds, if it does.
	Excess string
}

// Passes reports whether the violation need not fail a job.
func (m Match) Passes() bool { return m.Bug != nil && m.Bug.Tolerated && m.Excess == "" }

// MatchAll returns a match for each of the violations that one checker has found in a run of a test.
func MatchAll(list []KnownBug, t Test, found []Violation) []Match {
	list = applicable(list, t)
	matches := make([]Match, len(found))
	byBug := map[*KnownBug][]Circumstances{}
	for i, v := range found {
		matches[i].Bug = entryFor(list, v)
		byBug[matches[i].Bug] = append(byBug[matches[i].Bug], v.Circumstances)
	}

	for i, m := range matches {
		if m.Passes() {
			matches[i].Excess = m.Bug.excess(byBug[m.Bug])
		}
	}
	return matches
}

// applicable returns the entries that apply to a test, in the order in which they are tried. A claim that a bug is gone
// outweighs any other entry. A bug that the run avoided comes last, unless evidence can identify it.
func applicable(list []KnownBug, t Test) []KnownBug {
	var gone, others, unlikely []KnownBug
	for _, listed := range list {
		b, affected := listed, true // a run records only those of its target's bugs that it has
		if b.Ref == "" {
			b, affected = b.For(t)
		}
		_, ofTarget := KnownBug{Target: b.Target}.For(t)
		switch {
		case b.Settled && ofTarget && (!affected || len(b.Fixed) == 0):
			gone = append(gone, KnownBug{ID: b.ID, About: b.About, Signatures: b.Signatures, Settled: true})
		case !affected:
		case b.Avoided != "" && !b.Identifiable():
			unlikely = append(unlikely, b)
		default:
			others = append(others, b)
		}
	}
	return slices.Concat(gone, others, unlikely)
}

// entryFor returns the first entry that has the signature of a violation, and whose precondition it meets.
func entryFor(list []KnownBug, v Violation) *KnownBug {
	// Some former signatures are common to many crashes, so they let a violation pass only if all of them are listed.
	allTolerated := v.FormerlyListed(func(former string) bool {
		return slices.ContainsFunc(list, func(b KnownBug) bool { return b.Tolerated && b.Causes(former) && v.Meets(b.When) })
	})
	for i, b := range list {
		formerly := slices.ContainsFunc(v.Former, b.Causes) && (allTolerated || !b.Tolerated)
		spoiled := b.SpoiledFrom > 0 && len(v.At) > 0 && slices.Min(v.At) >= b.SpoiledFrom
		if spoiled || (b.Causes(v.Current) || formerly) && v.Meets(b.When) {
			return &list[i]
		}
	}
	return nil
}

// Meets reports whether a precondition held. The empty one always does.
func (c Circumstances) Meets(p Precondition) bool {
	return p == "" || slices.Contains(c.Preconditions, p)
}

// excess says how some findings of one checker exceed the bounds of a bug, or returns "".
func (b KnownBug) excess(found []Circumstances) string {
	run := found[0]
	maxTimes, timesErr := b.AtMost.Limit(run.Items, run.Length)
	maxEpisodes, episodesErr := b.AtMostEpisodes.Limit(run.Faults, run.Length)
	if err := cmp.Or(timesErr, episodesErr); err != nil {
		return fmt.Sprintf("its bound cannot be read: %v", err)
	}
	if b.Ref != "" && run.Items > 0 && b.SpoiledFrom == 0 { // what users accept has only their own bounds
		maxTimes = min(maxTimes, run.Items/2)
	}

	times := 0
	for _, c := range found {
		if c.Times == 0 && b.AtMost+b.AtMostEpisodes != "" {
			return "it has a bound, but the run could not count how often it showed"
		}
		times += c.Times
	}
	const tooMany = "it showed %s in %s, but its bound is %d"
	switch episodes := Episodes(found...); {
	case times > maxTimes:
		return fmt.Sprintf(tooMany, prose.Count(times, "time"), prose.Count(run.Items, "checked item"), maxTimes)
	case episodes > maxEpisodes:
		return fmt.Sprintf(tooMany, prose.Count(episodes, "episode"), prose.Count(run.Faults, "fault"), maxEpisodes)
	}
	return ""
}

// episodeLength is how long the violations that have one cause, such as a change of leader, may go on.
const episodeLength = 3 * time.Second

// Episodes returns how many of the violations of some findings are far enough apart to have separate causes. Those
// without a time may all have one cause, so only each doubling of their number counts.
func Episodes(found ...Circumstances) (n int) {
	var times []time.Duration
	untimed := 0
	for _, c := range found {
		untimed += max(0, c.Times-len(c.At))
		times = append(times, c.At...)
	}
	slices.Sort(times)

	var began time.Duration
	for _, at := range times {
		if n == 0 || at-began > episodeLength {
			began = at
			n++
		}
	}
	return n + bits.Len(uint(untimed/2))
}
