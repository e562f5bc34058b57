package consistency

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// inTurn returns calls that do not overlap: "+2" adds, "?2" is indeterminate, "!2" fails, "=2" reads, and "|" begins the
// final phase.
func inTurn(words string) (calls []checktest.Call) {
	at := 0
	for word := range strings.FieldsSeq(words) {
		c := checktest.AddToSet(word[1:], at, at+1)
		switch word[0] {
		case '|':
			at = finalAt
			continue
		case '?':
			c = checktest.Indeterminate(c)
		case '!':
			c = checktest.Failed(c)
		case '=':
			c = checktest.ReadSet(word[1:], at, at+1)
		}
		calls, at = append(calls, c), at+2
	}
	return calls
}

func TestCounter(t *testing.T) {
	for _, c := range []struct {
		checker, calls string
		want           checking.Verdict
		detail         string
	}{
		{"counter", "+1 ?2 !4 =1 =3.0", checking.Valid, "2 reads"},
		{"counter", "+5 =5 +-7 =-2", checking.Valid, ""},
		{"counter", "+5 +-2 =5", checking.Invalid, "lost-add key=s n1@3 !n1@5; require 3"},
		{"counter", "+1 +2 =1 =3", checking.Invalid, "stale-count key=s n1@3 !n1@5; counter:eventual"},
		{"counter", "?2 =2 +1 =2", checking.Invalid, "lost-add key=s n1@3 !n1@7; require 3"},
		{"counter", "+1 !2 =3", checking.Invalid, "phantom-count key=s n1@1 !n1@5"},
		{"counter", "=1 +1", checking.Invalid, "phantom-count key=s !n1@1"},
		{"counter", "?1 =0", checking.Unknown, "no read saw an add"},
		{"counter", "+1 =1 +1 +1", checking.Unknown, "after the last read of their counter"},
		{"counter", "+0.5 =0.5", checking.Unknown, "integers"},
		{"counter", "+9e17 +9e17 =1", checking.Unknown, "18 digits"},
		{"counter:eventual", "+1 +2 =1 =3", checking.Valid, "1 stale read"},
		{"counter:eventual", "+1 +2 =3 =1", checking.Invalid, "lost-add key=s n1@3 !n1@7"},
	} {
		t.Run(c.checker+c.calls, func(t *testing.T) {
			checktest.RequireResult(t, checktest.Check(t, c.checker, checktest.HistoryOf(t, inTurn(c.calls)...)), c.want, c.detail)
		})
	}
}

// Under a weak promise, every final read must be up to date, and no other.
func TestPromisesThatAllowStaleReads(t *testing.T) {
	for checker, reads := range map[string]*strings.Replacer{
		"set": strings.NewReplacer("old", "=[1]", "new", "=[1,2]"), "counter": strings.NewReplacer("old", "=1", "new", "=3"),
	} {
		for _, c := range []struct {
			about history.Test
			reads string
			want  checking.Verdict
		}{
			{history.Test{Promise: "eventual"}, "old | new new", checking.Valid},
			{history.Test{ConsistencyModel: "serializable"}, "new old | new", checking.Valid},
			{history.Test{ConsistencyModel: "strict-serializable"}, "old | new", checking.Invalid},
			{history.Test{Promise: "linearizable"}, "old | new", checking.Invalid},
			{history.Test{Promise: "eventual"}, "| old new", checking.Invalid},
			{history.Test{Promise: "eventual"}, "new old", checking.Unknown},
		} {
			h := runOf(t, c.about, inTurn("+1 +2 "+reads.Replace(c.reads))...)
			r := checktest.Check(t, checker, h)
			require.Equal(t, c.want, r.Verdict, "%s: %s: %s", checker, c.reads, r.Why)
			if c.want != checking.Invalid {
				require.Empty(t, checktest.CheckLive(t, h, checker))
			}
		}
	}
}

type counterStep struct {
	read               bool
	amount, start, end int
	kind               history.Kind
}

func (s counterStep) before(other counterStep) bool {
	return s.kind == history.OK && s.end < other.start
}

// counterViolated applies the definition to every read, and to every pair of reads.
func counterViolated(steps []counterStep) bool {
	sum := func(counts func(add counterStep) bool) (n int) {
		for _, s := range steps {
			if !s.read && s.kind != history.Fail && counts(s) {
				n += s.amount
			}
		}
		return n
	}
	reads := slices.DeleteFunc(slices.Clone(steps), func(s counterStep) bool { return !s.read || s.kind != history.OK })
	return slices.ContainsFunc(reads, func(r counterStep) bool {
		return r.amount < sum(func(a counterStep) bool { return a.before(r) || !r.before(a) && a.amount < 0 }) ||
			r.amount > sum(func(a counterStep) bool { return a.before(r) || !r.before(a) && a.amount > 0 })
	}) || sum(func(a counterStep) bool { return a.amount < 0 }) == 0 && checktest.AnyPair(reads, func(first, second counterStep) bool {
		grown := sum(func(a counterStep) bool { return a.before(second) }) - sum(func(a counterStep) bool { return a.kind == history.OK && !first.before(a) })
		return first.before(second) && second.amount < first.amount+max(grown, 0)
	})
}

// counterLinearizable tries every order.
func counterLinearizable(steps []counterStep, count int) bool {
	for i, s := range steps {
		if s.kind == history.Fail || s.read && s.amount != count || slices.ContainsFunc(steps, func(o counterStep) bool { return o.before(s) }) {
			continue
		}
		next := count
		if !s.read {
			next += s.amount
		}
		if counterLinearizable(slices.Concat(steps[:i], steps[i+1:]), next) {
			return true
		}
	}
	return !slices.ContainsFunc(steps, func(s counterStep) bool { return s.kind == history.OK })
}

func TestCounterMutations(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	checktest.MutationTest[counterStep]{
		Checker: "counter",
		Legal: func(r *rand.Rand) (steps []counterStep) {
			count, least := 0, checktest.OneOf(r, 1, 1, -2)
			for i := range 8 {
				s := counterStep{read: i == 7 || r.IntN(2) == 0, amount: count, start: 3 + 2*i - r.IntN(3), end: 3 + 2*i + r.IntN(3), kind: history.OK}
				if !s.read {
					s.amount, s.kind = least+r.IntN(4), checktest.OneOf(r, history.OK, history.OK, history.Info, history.Fail)
					if s.kind == history.OK || s.kind == history.Info && r.IntN(2) == 0 {
						count += s.amount
					}
				}
				steps = append(steps, s)
			}
			return steps
		},
		Mutate: func(r *rand.Rand, s *counterStep) {
			switch r.IntN(3) {
			case 0:
				s.kind = checktest.OneOf(r, history.OK, history.Info, history.Fail)
			case 1:
				s.start = 1 + r.IntN(20)
				s.end = s.start + r.IntN(3)
			default:
				s.amount += r.IntN(5) - 2
			}
		},
		Events: func(i int, s counterStep) []history.Event {
			c := checktest.AddToSet(fmt.Sprint(s.amount), s.start, s.end)
			if s.read {
				c = checktest.ReadSet(c.Input, s.start, s.end)
			}
			c.Kind = s.kind
			return checktest.CallEvents(i, c)
		},
		Violated: func(steps []counterStep) bool {
			violated := counterViolated(steps)
			require.False(t, violated && counterLinearizable(steps, 0), "the bounds reject a linearizable history: %+v", steps)
			return violated
		},
	}.Run(t)
}
