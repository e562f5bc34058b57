package replay

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Finding is a contradiction.
type Finding struct {
	// Why describes the contradiction.
	Why string
	// Calls prove it, with the culprit last.
	Calls []Call
	// At is when the wrong answer arrived, if that was before the end of its call. Otherwise it is 0.
	At time.Duration
	// Since and Until bound the time for which a silent watch lacked an event that its member had.
	Since, Until time.Duration
	// Stale marks a read from an older revision than one that was returned before the read began.
	Stale bool
	// Variant names the kind of contradiction, in words joined by hyphens. It may be empty.
	Variant string
	// Precondition is that of the known bug that can explain it, if any.
	Precondition history.Precondition
	// Repeats counts the later contradictions of the same kind.
	Repeats int
	// Passed reports that the check continued, so this finding hides no other.
	Passed bool
	// Mild marks a known wrong answer to one kind of request, which need not end a run.
	Mild bool
	// Unproved marks a tolerated finding that another choice of indeterminate changes may avoid.
	Unproved bool
	// Guarantee is the one that a watch broke.
	Guarantee Guarantee
}

// The variants of findings about answers. They are part of signatures, and must not change.
const (
	wrongRead           = "wrong-read"
	wrongWrite          = "wrong-write"
	revisionWentBack    = "revision-went-back"
	revisionMadeTwice   = "revision-made-twice"
	revisionUnexplained = "revision-unexplained"
	futureRead          = "read-of-future-revision"
	keyOutlivedLease    = "key-outlived-lease"
	wrongLeaseState     = "wrong-lease-state"
	wrongTTL            = "wrong-ttl"
	remainingTooLong    = "remaining-ttl-too-long"
	wrongLeaseKeys      = "wrong-lease-keys"
	earlyExpiry         = "early-expiry"
	earlyInHandover     = "early-expiry-in-handover"
	compactionIgnored   = "compaction-ignored"
	futureCompaction    = "compaction-of-future-revision"
	refusedWriteApplied = "refused-write-applied"
	// One member refused a transaction for the revision of a range, and another applied it (etcd#18667).
	refusedTxnApplied = "refused-txn-applied-elsewhere"
	// These two are followed by the reason of the refusal.
	refusedAs       = "refused-"
	acceptedDespite = "accepted-"

	// Each of these is one known way in which etcd answers a kind of request wrongly every time.
	keysOnlyWithoutLease    = "keys-only-without-lease"
	limitBeforeSort         = "limit-before-sort"
	negativeRevisionRefused = "negative-revision-refused"
	putInOpenEndedDelete    = "accepted-put-in-open-ended-delete"
	putBeforeNestedDelete   = "accepted-put-before-nested-delete"
)

// AboutLeases reports whether a lease did not last as promised, although all answers fit one order of changes.
func (f *Finding) AboutLeases() bool {
	others := []string{keyOutlivedLease, wrongLeaseState, wrongTTL, remainingTooLong}
	return strings.HasPrefix(f.Variant, earlyExpiry) || slices.Contains(others, f.Variant)
}

// findings holds the first finding of each kind: a variant with one precondition, or none.
// Worlds share it, so it is never changed in place.
type findings []*Finding

func (all findings) of(variant string) *Finding {
	if i := slices.IndexFunc(all, func(f *Finding) bool { return f.Variant == variant }); i >= 0 {
		return all[i]
	}
	return nil
}

// like returns the index of the finding of the same kind as f, or -1.
func (all findings) like(f *Finding) int {
	return slices.IndexFunc(all, func(other *Finding) bool {
		return other.Variant == f.Variant && other.Precondition == f.Precondition
	})
}

// with adds the findings whose kinds are new, and ignores nil. A finding that stopped the check replaces one of the
// same kind that did not.
func (all findings) with(more ...*Finding) findings {
	for _, f := range more {
		if f == nil {
			continue
		}
		switch i := all.like(f); {
		case i < 0:
			all = append(slices.Clip(all), f)
		case all[i].Passed && !f.Passed:
			all = slices.Clone(all)
			all[i] = f
		}
	}
	return all
}

// counting is like with, but for findings about other calls than those of the list. It counts the repeats.
func (all findings) counting(more ...*Finding) findings {
	for _, f := range more {
		i := all.like(f)
		if i < 0 || all[i].Passed && !f.Passed {
			all = all.with(f)
			continue
		}
		first := *all[i]
		first.Repeats += 1 + f.Repeats
		all = slices.Clone(all)
		all[i] = &first
	}
	return all
}

// common returns the findings whose kinds are among the others too.
func (all findings) common(others findings) findings {
	return slices.DeleteFunc(slices.Clone(all), func(f *Finding) bool { return others.like(f) < 0 })
}

// without returns the findings whose kinds are not among the others.
func (all findings) without(others findings) findings {
	return slices.DeleteFunc(slices.Clone(all), func(f *Finding) bool { return others.like(f) >= 0 })
}

// stopped reports whether any finding stopped the check.
func (all findings) stopped() bool {
	return slices.ContainsFunc(all, func(f *Finding) bool { return !f.Passed })
}

// earliestOf keeps, for each kind, the finding whose culprit ended first, and sorts them by that time.
func earliestOf(all []*Finding) findings {
	all = slices.DeleteFunc(all, func(f *Finding) bool { return f == nil })
	slices.SortStableFunc(all, func(a, b *Finding) int {
		return cmp.Compare(a.Calls[len(a.Calls)-1].End, b.Calls[len(b.Calls)-1].End)
	})
	return findings{}.counting(all...)
}
