package history

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/semver"
)

// FollowerDiskErrors is the [KnownBug].Trigger of a bug that shows when a disk call of a follower fails. Directors can
// avoid it, and still fail the disk of the leader.
const FollowerDiskErrors = "follower-disk-errors"

// KnownBug is a bug that the system under test was known to have before the run. A target lists it, or a user accepts
// it.
type KnownBug struct {
	// ID names the bug, as in "etcd#22209". It defaults to Ref, and several records can share one.
	ID string `json:"id,omitempty"`
	// Ref says where the bug is reported. It is empty for a finding that the user accepted.
	Ref string `json:"ref,omitempty"`
	// About describes the bug in a few words, or is the user's reason for accepting it.
	About string `json:"about"`
	// Link is the page that explains it: a web address, or a path in sunder's repository.
	Link string `json:"link,omitempty"`
	// Signatures are the signatures of the findings that it causes.
	Signatures []string `json:"signatures"`
	// Target names the only target that has the bug. It is empty for any target, and in a target's own list.
	Target string `json:"target,omitempty"`

	// Library is the path of the Go module that has the bug, if that is not the server. The versions below are then
	// those of the module.
	Library string `json:"library,omitempty"`
	// Since is the first affected release, such as "v3.7.0"; empty if all earlier releases are affected.
	Since string `json:"since,omitempty"`
	// Fixed has the first fixed release of each series that got a fix. Series after the last one are not affected.
	Fixed []string `json:"fixed,omitempty"`
	// LastSeen is the newest release that has shown the bug. A later one is assumed to have it too, and runs say that.
	LastSeen string `json:"last_seen,omitempty"`
	// MinNodes and MaxNodes limit the size of the clusters that can have a target's bug; 0 is no limit.
	MinNodes, MaxNodes int `json:"-"`

	// When is the evidence that the history must have for a finding to be this bug; empty if it needs none.
	When Precondition `json:"when,omitempty"`
	// Symptom is a broader signature. A finding that has it or one of its variants, and meets the precondition, gets the
	// first of Signatures.
	Symptom string `json:"symptom,omitempty"`
	// AtMost limits how often each checker may find a tolerated bug. Beyond it, the verdict is unknown.
	AtMost Bound `json:"at_most,omitempty"`
	// AtMostEpisodes does that for a bug that strikes many items at once. Findings within 3 s are one episode, and a
	// percentage is of the run's faults.
	AtMostEpisodes Bound `json:"at_most_episodes,omitempty"`

	// Narrow says that no other bug is likely to have these signatures. Only such a bug of a target is tolerated.
	Narrow bool `json:"narrow,omitempty"`
	// Trigger names what provokes the bug, if a run can leave that out: a fault such as target.StalledGoroutines, or
	// some requests; see workload.Avoider.
	Trigger string `json:"-"`
	// HidesOthers says that the trigger breaks the cluster at once. A run that fails on all known bugs could show no
	// other after that, so it leaves the trigger out unless the user names this bug.
	HidesOthers bool `json:"-"`
	// Harm is the worst that a bug with a trigger does: "wrong-refusal", "wrong-answer", "outage" or "data-loss".
	Harm Harm `json:"harm,omitempty"`

	// Settled says that a person has declared the bug fixed or obsolete. Except in the releases before Fixed, no entry
	// then tolerates its signatures.
	Settled bool `json:"settled,omitempty"`
	// SpoiledFrom is the time from which all violations of a run count as this bug's; 0 if it has not spoiled the run.
	SpoiledFrom time.Duration `json:"spoiled_from_ns,omitempty"`

	// FixedIn is the first release of the run's series that has a fix; empty if there is none.
	FixedIn string `json:"fixed_in,omitempty"`
	// AssumedIn is the run's release, if that is later than LastSeen.
	AssumedIn string `json:"assumed_in,omitempty"`
	// Tolerated says that a job may pass despite its findings: evidence identifies the bug, no later patch release fixes
	// it, and the user has not asked to fail on it.
	Tolerated bool `json:"tolerated,omitempty"`
	// Avoided names the trigger that the run left out, because its servers are known to have the bug.
	Avoided string `json:"avoided,omitempty"`
	// Deferred names the trigger that the run held back until its end, so that the rest is checked. In Go, see
	// [Notes.Provoked].
	Deferred string `json:"deferred,omitempty"`
}

// Harm ranks what a bug does to the users of a system. A higher one is worse, and 0 means that it is not stated.
type Harm int

// The kinds of harm, in ascending order.
const (
	WrongRefusal Harm = iota + 1 // a valid request is refused, or an invalid one is accepted
	WrongAnswer                  // an answer is wrong, but the stored data is right
	Outage                       // a member crashes, or stops serving
	DataLoss                     // data is lost, or members diverge
)

var harmWords = []string{"", "wrong-refusal", "wrong-answer", "outage", "data-loss"}

// MarshalText implements [encoding.TextMarshaler].
func (h Harm) MarshalText() ([]byte, error) {
	if h < 0 || int(h) >= len(harmWords) {
		return nil, fmt.Errorf("unknown harm %d", int(h))
	}
	return []byte(harmWords[h]), nil
}

// UnmarshalText implements [encoding.TextUnmarshaler].
func (h *Harm) UnmarshalText(text []byte) error {
	i := slices.Index(harmWords, string(text))
	if i < 0 {
		return fmt.Errorf("unknown harm %s", quote(string(text)))
	}
	*h = Harm(i)
	return nil
}

// FProvocation is the note with which a run stops holding back a trigger.
const FProvocation = "provocation" // Controller: a [Provocation]

// Provocation says that faults or requests may include a deferred trigger from now on.
type Provocation struct {
	Trigger string `json:"trigger"` // as in the field deferred of a known bug
}

// Provoked returns the time from which the run allowed a trigger that it had deferred. It returns false if the faults
// ended before that.
func (n *Notes) Provoked(trigger string) (at time.Duration, ok bool) {
	for _, p := range n.Provocations {
		if p.What.Trigger == trigger {
			return p.At, true
		}
	}
	return 0, false
}

// Precondition names the evidence of a known bug's cause. Package checkers/precondition has them.
type Precondition string

// Causes reports whether the bug has a signature. The signature of an unknown data race stands for all races.
func (b KnownBug) Causes(name string) bool { return SignatureListed(b.Signatures, name) }

// Identifiable reports whether a finding that matches the bug is evidence of this cause: the bug has a precondition, or
// narrow signatures, as a listed bug that is tolerated must. Otherwise only the symptom is the same.
func (b KnownBug) Identifiable() bool { return b.When != "" || b.Narrow || b.Tolerated && b.Ref != "" }

// Name returns the ID, which defaults to Ref. A user's finding may have neither.
func (b KnownBug) Name() string { return cmp.Or(b.ID, b.Ref) }

// String names the bug for a sentence.
func (b KnownBug) String() string {
	return cmp.Or(b.Name(), "an accepted finding") + " (" + b.About + ")"
}

// In returns the bug with its FixedIn and AssumedIn for a run of some releases, and whether any of them has it. A
// version that is not semantic has only the bugs that name no release.
func (b KnownBug) In(versions []string) (_ KnownBug, affected bool) {
	unfixed := false
	for _, version := range versions {
		has, fixedIn := b.affects(version)
		if !has {
			continue
		}
		affected = true
		unfixed = unfixed || fixedIn == ""
		b.FixedIn = fixedIn
		if b.LastSeen != "" && semver.Compare(version, b.LastSeen) > 0 {
			b.AssumedIn = version
		}
	}
	if unfixed {
		b.FixedIn = ""
	}
	return b, affected
}

// affects reports whether a release has the bug, and which later release of its series is the first without it.
func (b KnownBug) affects(version string) (affected bool, fixedIn string) {
	if !semver.IsValid(version) {
		return b.Since == "" && len(b.Fixed) == 0, ""
	}
	if semver.Compare(version, b.Since) < 0 {
		return false, ""
	}
	later := len(b.Fixed) == 0
	for _, fixed := range b.Fixed {
		if semver.MajorMinor(fixed) == semver.MajorMinor(version) {
			return semver.Compare(version, fixed) < 0, fixed
		}
		later = later || semver.Compare(version, fixed) < 0
	}
	return later, ""
}

// For is [KnownBug.In] for the target of a run, or for its release of the bug's library.
func (b KnownBug) For(t Test) (_ KnownBug, affected bool) {
	name, versions, _ := strings.Cut(t.Target, "@")
	if b.Target != "" && b.Target != name {
		return b, false
	}
	if b.Library == "" {
		return b.In(strings.Split(cmp.Or(versions, t.ServerVersion), ","))
	}

	version, known := t.Libraries[b.Library]
	if assumed := !known && b.Ref != ""; version == "" && !assumed { // a user's condition must be seen to hold
		return b, false
	}
	return b.In([]string{version})
}

// Bound limits how often a bug may show. It is a count, as in "3", a share of the checker's items, as in "2%", a count
// for each hour of the run, as in "10/h", or a sum of these, as in "3+2%". The empty bound allows any number.
type Bound string

// Limit returns how many findings the bound allows among a checker's items, in a run of some length.
func (b Bound) Limit(items int, length time.Duration) (int, error) {
	if b == "" {
		return math.MaxInt, nil
	}
	limit := 0.0
	for term := range strings.SplitSeq(string(b), "+") {
		term = strings.TrimSpace(term)
		scale := 1.0
		if number, ok := strings.CutSuffix(term, "%"); ok {
			term = number
			scale = float64(items) / 100
		} else if number, ok := strings.CutSuffix(term, "/h"); ok {
			term = number
			scale = length.Hours()
		}

		n, err := strconv.ParseFloat(strings.TrimSpace(term), 64)
		if inRange := n >= 0 && n <= math.MaxInt32; err != nil || !inRange {
			return 0, fmt.Errorf("%.40q: %w", string(b), errNoBound)
		}
		limit += n * scale
	}
	const rounding = 1e-9 // 29 % of 100 items are 29
	return int(min(limit+rounding, math.MaxInt32)), nil
}

var errNoBound = errors.New("a bound is a count, a percentage, a count per hour or a sum, such as 3, 2%, 10/h or 3+2%")
