package consistency

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
)

func TestSet(t *testing.T) {
	other := checktest.ReadSet("[1]", 20, 21)
	other.Key = "t"
	for _, c := range []struct {
		name   string
		calls  []checktest.Call
		want   checking.Verdict
		detail string
	}{
		{"right", []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.ReadSet("[1]", 2, 3), checktest.AddToSet("2", 2, 5), checktest.ReadSet("[1,2]", 6, 7)}, checking.Valid, "of 2 elements, 2 were read"},
		{"not there yet", []checktest.Call{checktest.AddToSet("1", 0, 9), checktest.ReadSet("[]", 1, 2), checktest.ReadSet("[1]", 10, 11)}, checking.Valid, ""},
		{"in doubt, and never there", []checktest.Call{checktest.Indeterminate(checktest.AddToSet("1", 0, 1)), checktest.AddToSet("2", 0, 1), checktest.ReadSet("[2]", 2, 3)}, checking.Valid, ""},
		{"in doubt, and there late", []checktest.Call{checktest.Indeterminate(checktest.AddToSet("1", 0, 1)), checktest.ReadSet("[]", 2, 3), checktest.ReadSet("[1]", 4, 5)}, checking.Valid, ""},
		{"nothing read", []checktest.Call{checktest.AddToSet("1", 0, 1)}, checking.Unknown, "was ever read"},
		{"lost", []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.ReadSet("[]", 2, 3)}, checking.Invalid, "lost-element key=s n1@1 !n1@3"},
		{"seen, and lost", []checktest.Call{checktest.Indeterminate(checktest.AddToSet("1", 0, 1)), checktest.ReadSet("[1]", 2, 3), checktest.ReadSet("[]", 4, 5)}, checking.Invalid, "lost-element key=s n1@3 !n1@5"},
		{"stale", []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.ReadSet("[]", 2, 3), checktest.ReadSet("[1]", 4, 5)}, checking.Invalid, "stale-element key=s n1@1 !n1@3"},
		{"twice", []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.ReadSet("[1,1]", 2, 3)}, checking.Invalid, "duplicate-element key=s n1@1 !n1@3"},
		{"out of nowhere", []checktest.Call{checktest.ReadSet("[7]", 2, 3)}, checking.Invalid, "phantom-element key=s !n1@3"},
		{"before it was added", []checktest.Call{checktest.ReadSet("[1]", 2, 3), checktest.AddToSet("1", 4, 5)}, checking.Invalid, "phantom-element key=s !n1@3 n1@5"},
		{"of one that failed", []checktest.Call{checktest.Failed(checktest.AddToSet("1", 0, 1)), checktest.ReadSet("[1]", 2, 3)}, checking.Invalid, "failed-element key=s n1@1 !n1@3"},
		{"of another set", []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.ReadSet("[1]", 2, 3), other}, checking.Invalid, "phantom-element key=t !n1@21"},
		{"added twice", []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.AddToSet("1", 4, 5), checktest.ReadSet("[1]", 2, 3)}, checking.Valid, "of 1 element"},
		{"added twice, and there twice", []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.AddToSet("1", 2, 3), checktest.ReadSet("[1,1]", 4, 5)}, checking.Unknown, "add unique elements"},
		{"added again after a failure", []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.Failed(checktest.AddToSet("1", 2, 3)), checktest.ReadSet("[1]", 4, 5)}, checking.Valid, ""},
		{"equal values", []checktest.Call{checktest.AddToSet("10", 0, 1), checktest.AddToSet(`{"a":1,"b":2}`, 0, 1), checktest.ReadSet(`[1e1, {"b":2.0, "a":1}]`, 2, 3)}, checking.Valid, "2 were read"},
		{"read as null", []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.ReadSet("null", 2, 3)}, checking.Invalid, "lost-element key=s n1@1 !n1@3"},
		{"failed, and read at time 0", []checktest.Call{checktest.Failed(checktest.AddToSet("1", 0, 0)), checktest.ReadSet("[1]", 0, 0)}, checking.Invalid, "failed-element key=s n1@0 !n1@0"},
		{"back, and gone again", []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.ReadSet("[]", 2, 3), checktest.ReadSet("[1]", 4, 5), checktest.ReadSet("[]", 6, 7)}, checking.Invalid, "lost-element key=s n1@1 !n1@7"},
		{"an unknown operation", []checktest.Call{checktest.AddToSet("1", 0, 1), {F: "pop", Key: "s", Start: 2, End: 3, Kind: checktest.OK}, checktest.ReadSet("[]", 4, 5)}, checking.Unknown, "no operation pop"},
		{"another element in the completion", []checktest.Call{{F: "add", Key: "s", Input: "1", Output: "2", End: 1, Kind: checktest.OK}, checktest.ReadSet("[2]", 2, 3)}, checking.Unknown, "completed as an add of 2"},
		{"no list", []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.ReadSet("7", 2, 3)}, checking.Unknown, "a set is read as a list"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := checktest.Check(t, "set", checktest.HistoryOf(t, c.calls...))
			checktest.RequireResult(t, r, c.want, c.detail)
			if c.want == checking.Invalid {
				require.NotEmpty(t, r.Ops)
				require.NotEmpty(t, r.Attach)
			}
		})
	}
}

func TestAddsThatNoReadFollows(t *testing.T) {
	add := func(v int) checktest.Call {
		return checktest.Call{F: "add", Key: "s", Input: fmt.Sprint(v), Start: 10 * v, End: 10*v + 1, Kind: checktest.OK}
	}
	calls := []checktest.Call{add(1), checktest.Read("s", "[1]", 12, 13), add(2), add(3)}
	r := checktest.Check(t, "set", checktest.HistoryOf(t, calls[:3]...))
	require.Equal(t, checking.Valid, r.Verdict)
	require.Equal(t, map[string]int{"unread-write": 1}, r.Tally.Excused)
	require.Equal(t, checking.Unknown, checktest.Check(t, "set", checktest.HistoryOf(t, calls...)).Verdict)
}
