package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func added(v string, start, end int) call {
	return call{f: "add", key: "s", ask: v, tell: v, start: start, end: end, kind: history.OK}
}

func all(list string, start, end int) call { return read("s", list, start, end) }

func TestSet(t *testing.T) {
	other := all("[1]", 20, 21)
	other.key = "t"
	for _, c := range []struct {
		name  string
		calls []call
		want  Verdict
		why   string
	}{
		{"right", []call{added("1", 0, 1), all("[1]", 2, 3), added("2", 2, 5), all("[1,2]", 6, 7)}, Valid, "of 2 elements, 2 were read"},
		{"not there yet", []call{added("1", 0, 9), all("[]", 1, 2), all("[1]", 10, 11)}, Valid, ""},
		{"in doubt, and never there", []call{inDoubt(added("1", 0, 1)), added("2", 0, 1), all("[2]", 2, 3)}, Valid, ""},
		{"in doubt, and there late", []call{inDoubt(added("1", 0, 1)), all("[]", 2, 3), all("[1]", 4, 5)}, Valid, ""},
		{"nothing read", []call{added("1", 0, 1)}, Unknown, "was ever read"},
		{"lost", []call{added("1", 0, 1), all("[]", 2, 3)}, Invalid, "1 of key s is lost: no later read has it (n1 at 0.003 s)"},
		{"seen, and lost", []call{inDoubt(added("1", 0, 1)), all("[1]", 2, 3), all("[]", 4, 5)}, Invalid, "is lost"},
		{"stale", []call{added("1", 0, 1), all("[]", 2, 3), all("[1]", 4, 5)}, Invalid, "is there again later"},
		{"twice", []call{added("1", 0, 1), all("[1,1]", 2, 3)}, Invalid, "1 of key s is there twice"},
		{"out of nowhere", []call{all("[7]", 2, 3)}, Invalid, "was never added"},
		{"before it was added", []call{all("[1]", 2, 3), added("1", 4, 5)}, Invalid, "had not been added yet"},
		{"of one that failed", []call{failed(added("1", 0, 1)), all("[1]", 2, 3)}, Invalid, "although adding it had failed"},
		{"of another set", []call{added("1", 0, 1), all("[1]", 2, 3), other}, Invalid, "1 of key t is there"},
		{"added twice", []call{added("1", 0, 1), added("1", 4, 5), all("[1]", 2, 3)}, Valid, "of 1 element"},
		{"added twice, and there twice", []call{added("1", 0, 1), added("1", 2, 3), all("[1,1]", 4, 5)}, Unknown, "add unique elements"},
		{"added again after a failure", []call{added("1", 0, 1), failed(added("1", 2, 3)), all("[1]", 4, 5)}, Valid, ""},
		{"equal values", []call{added("10", 0, 1), added(`{"a":1,"b":2}`, 0, 1), all(`[1e1, {"b":2.0, "a":1}]`, 2, 3)}, Valid, "2 were read"},
		{"read as null", []call{added("1", 0, 1), all("null", 2, 3)}, Invalid, "is lost"},
		{"failed, and read at time 0", []call{failed(added("1", 0, 0)), all("[1]", 0, 0)}, Invalid, "adding it had failed"},
		{"back, and gone again", []call{added("1", 0, 1), all("[]", 2, 3), all("[1]", 4, 5), all("[]", 6, 7)}, Invalid, "is lost: no later read has it (n1 at 0.007 s)"},
		{"an unknown operation", []call{added("1", 0, 1), {f: "pop", key: "s", start: 2, end: 3, kind: ok}, all("[]", 4, 5)}, Unknown, "no operation pop"},
		{"another element in the completion", []call{{f: "add", key: "s", ask: "1", tell: "2", end: 1, kind: ok}, all("[2]", 2, 3)}, Unknown, "completed as an add of 2"},
		{"no list", []call{added("1", 0, 1), all("7", 2, 3)}, Unknown, "a set is read as a list"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := check(t, "set", historyOf(t, c.calls...))
			require.Equal(t, c.want, r.Verdict, r.Why)
			require.Contains(t, r.Why, c.why)
			if c.want == Invalid {
				require.NotEmpty(t, r.Ops)
				require.NotEmpty(t, r.Attach)
			}
		})
	}
}
