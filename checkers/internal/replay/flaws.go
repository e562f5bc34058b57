package replay

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// flawReasons are the refusals that depend on the request alone.
var flawReasons = []string{
	mvcc.EmptyKey, mvcc.ValueProvided, mvcc.LeaseProvided, mvcc.DuplicateKey, mvcc.TooManyOps, mvcc.TooLarge,
	mvcc.TTLTooLarge, mvcc.EmptyRange,
}

// checkRequests looks for answers that are wrong in any state: a flawed request that was accepted, or a request that
// was refused for a flaw which it does not have.
func checkRequests(calls []call, run conditions) (found findings) {
	configurable := func(reason string) bool {
		return run.mayHaveCustomLimits && (reason == mvcc.TooManyOps || reason == mvcc.TooLarge)
	}
	for _, c := range calls {
		switch {
		case c.Kind == history.OK:
			for _, flaw := range slices.DeleteFunc(c.Op.Flaws(), configurable) {
				found = found.counting(acceptedFlaw(c, flaw)...)
			}
		case c.refused(flawReasons...) && !configurable(c.Err) && !slices.Contains(c.Op.Flaws(), c.Err):
			found = found.counting(wrongRefusal(c, "that error does not apply to the request"))
		}
	}
	return found
}

func acceptedFlaw(c call, flaw string) (found findings) {
	finding := func(variant, why string) *Finding {
		return &Finding{
			Variant: cmp.Or(variant, acceptedDespite+hyphenated(flaw)), Passed: true, Mild: variant != "", Calls: proof(c),
			Why: fmt.Sprintf("%s, but must refuse it with %q%s", answered(c), flaw, why),
		}
	}
	if flaw != mvcc.DuplicateKey {
		return findings{finding("", "")}
	}
	for _, o := range c.Op.Overlaps() {
		why := fmt.Sprintf(": it has both \"%s\" and \"%s\"", o.Earlier, o.Later)
		found = found.with(finding(overlapVariant(o), why))
	}
	return found
}

// overlapVariant returns the variant of the known bug that overlooks an overlap, or "".
func overlapVariant(o mvcc.Overlap) string {
	switch {
	case openEnded(o.Earlier) || openEnded(o.Later):
		return putInOpenEndedDelete
	case o.Siblings && o.Later.Delete != nil:
		return putBeforeNestedDelete
	}
	return ""
}

func openEnded(op mvcc.Op) bool { return op.Delete != nil && op.Delete.End == "\x00" }

// wrongRefusal describes a refusal with a false reason. A refusal changes nothing, so the check can continue.
func wrongRefusal(c call, why string) *Finding {
	return &Finding{
		Variant: refusedAs + hyphenated(c.Err), Passed: true, Calls: proof(c), Why: answered(c) + ", but " + why,
	}
}

func hyphenated(reason string) string {
	return strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(reason, "a ")), " ", "-")
}
