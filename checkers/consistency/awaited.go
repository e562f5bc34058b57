package consistency

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"sort"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// awaitedValues checks the values that stores return with a wake-up. Such an answer is a read: a version has one value,
// that value was written, and the version is not older than one that was seen before the wait began, unless the wait
// was local.
type awaitedValues struct {
	h       *history.History
	changes map[string]shownChanges
	// versions maps each version of a key to the first answer that showed it. writes maps each value to its first
	// write.
	versions map[keyVersion]shownValue
	writes   map[keyValue]history.Call
}

type (
	keyVersion struct {
		key     string
		version uint64
	}
	keyValue   struct{ key, value string }
	shownValue struct {
		by    history.Call
		value string
	}
)

func awaitedValuesOf(b *budget.Budget, h *history.History, changes map[string]shownChanges) awaitedValues {
	all := awaitedValues{h, changes, map[keyVersion]shownValue{}, map[keyValue]history.Call{}}
	for c := range checkutil.Budgeted(b, 2*checkutil.CallBytes, h.Calls()) {
		value := c.Asked().Text()
		var swap [2]json.RawMessage
		if c.F() == "cas" && json.Unmarshal(value, &swap) == nil {
			value = swap[1]
		}
		switch version := (keyVersion{c.Key(), c.Stamp().Version}); {
		case c.Kind() == history.Fail:
		case c.F() == "write" || c.F() == "cas":
			id := keyValue{c.Key(), string(value)}
			all.writes[id] = cmp.Or(all.writes[id], c)
		case c.F() == "read" && c.Kind() == history.OK && version.version > 0:
			all.versions[version] = cmp.Or(all.versions[version], shownValue{c, string(c.Answer().Text())})
		}
	}
	return all
}

// check returns a violation if a wait returned a wrong value.
func (all awaitedValues) check(wait history.Call, reported history.Woken) (r checking.Result, wrong bool) {
	if reported.Value == "" {
		return r, false
	}
	id := keyVersion{wait.Key(), reported.Version}
	first := cmp.Or(all.versions[id], shownValue{wait, reported.Value})
	all.versions[id] = first
	write, written := all.writes[keyValue{wait.Key(), reported.Value}]
	shown := all.changes[wait.Key()]
	newer := sort.Search(len(shown), func(i int) bool { return shown[i].highest > reported.Version })
	switch {
	case !reported.Local && newer < len(shown) && shown[newer].Precedes(wait):
		return all.invalid(checking.StaleRead, fmt.Sprintf("version %d had been seen at %s", shown[newer].highest,
			prose.Seconds(shown[newer].End())), reported, shown[newer].Call, wait), true
	case first.value != reported.Value:
		return all.invalid(checking.WrongAnswer, "another answer has "+prose.Quote(first.value)+" at that version", reported,
			first.by, wait), true
	case !written || write.Begin() > wait.End(): // null too: clients wait only for existing keys, and delete none
		return all.invalid(checking.PhantomValue, "no write of that value can have taken effect by then",
			reported, wait), true
	}
	return r, false
}

// invalid returns the result for a proof whose last call is the wait.
func (all awaitedValues) invalid(anomaly, but string, reported history.Woken, proof ...history.Call) checking.Result {
	wait := proof[len(proof)-1]
	t := checking.Timeline{Key: foreign.Clip(wait.Key(), prose.MaxText), About: "of a wait that returned a wrong value"}
	t.Whole = all.h.Len()
	for _, c := range proof {
		t.Add(all.h.Op(c.Index()), c.F())
	}
	r := t.Result(anomaly, "", fmt.Sprintf("%s answered a wait for %s with %s at version %d at %s, but %s",
		prose.Quote(wait.Node()), prose.Key(wait.Key()), prose.Quote(reported.Value), reported.Version,
		prose.Seconds(wait.End()),
		but))
	slices.Sort(r.Ops)
	return checkutil.WithCaveat(all.h, r)
}
