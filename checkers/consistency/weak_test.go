package consistency

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// sessionsOf builds a history in which each list of calls is one process.
func sessionsOf(t *testing.T, processes ...[]checktest.Call) *history.History {
	var events []history.Event
	for p, calls := range processes {
		for _, c := range calls {
			c.Node = cmp.Or(c.Node, "n1")
			events = append(events, checktest.CallEvents(p, c)...)
		}
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	h := &history.History{}
	for _, e := range events {
		require.NoError(t, h.Append(e))
	}
	return h
}

func requireOutcome(t *testing.T, r checking.Result, want string) {
	t.Helper()
	got := r.Verdict.String()
	if r.Verdict == checking.Invalid {
		got = r.Findings[0].Anomaly.Name
	}
	require.Equal(t, want, got, r.Why)
}

func TestSequential(t *testing.T) {
	writer := []checktest.Call{checktest.Write("x", 1, 0, 1), checktest.Write("x", 2, 2, 3), checktest.Write("y", 3, 4, 5)}
	for name, c := range map[string]struct {
		other []checktest.Call
		want  string
	}{
		"stale reads":      {[]checktest.Call{checktest.Read("x", "null", 10, 11), checktest.Read("x", "1", 12, 13), checktest.Read("y", "null", 14, 15)}, "valid"},
		"goes back":        {[]checktest.Call{checktest.Read("x", "2", 10, 11), checktest.Read("x", "1", 12, 13)}, checking.NotSequential},
		"at another node":  {[]checktest.Call{checktest.Read("x", "2", 10, 11), checktest.AtNode("n2", checktest.Read("x", "1", 12, 13))}, "valid"},
		"after an error":   {[]checktest.Call{checktest.Read("x", "2", 10, 11), checktest.Failed(checktest.Read("x", "", 12, 13)), checktest.Read("x", "1", 14, 15)}, "valid"},
		"across keys":      {[]checktest.Call{checktest.Read("y", "3", 10, 11), checktest.Read("x", "1", 12, 13)}, checking.NotSequential},
		"misses own write": {[]checktest.Call{checktest.Write("z", 4, 10, 11), checktest.Read("z", "null", 12, 13)}, checking.NotSequential},
		"lost update":      {[]checktest.Call{checktest.CAS("x", 1, 4, 10, 11), checktest.AtNode("n2", checktest.CAS("x", 1, 5, 12, 13))}, checking.LostUpdate},
		"phantom":          {[]checktest.Call{checktest.Read("x", "9", 10, 11)}, checking.PhantomValue},
		"from the future":  {[]checktest.Call{checktest.Read("x", "9", 10, 11), checktest.Write("x", 9, 12, 13)}, checking.PhantomValue},
		"failed write":     {[]checktest.Call{checktest.Failed(checktest.Write("x", 9, 10, 11)), checktest.Read("x", "9", 12, 13)}, checking.DirtyRead},
		"nothing read":     {nil, "unknown"},
		"written twice":    {[]checktest.Call{checktest.Write("x", 1, 10, 11)}, "unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			requireOutcome(t, checktest.Check(t, "sequential", sessionsOf(t, writer, c.other)), c.want)
		})
	}
}

// interleaves is the oracle: it tries every order of the sessions' calls, with and without the indeterminate ones.
func interleaves(sessions [][]checktest.Call, held map[string]string) bool {
	done := true
	for p, calls := range sessions {
		if len(calls) == 0 {
			continue
		}
		done = false
		c, rest := calls[0], slices.Clone(sessions)
		rest[p] = calls[1:]
		if c.Kind == history.Info && interleaves(rest, held) {
			return true
		}
		before, after := held[c.Key], c.Input
		switch c.F {
		case "read":
			after = before
			if before != c.Output {
				continue
			}
		case "cas":
			old, value, _ := history.Pair([]byte(c.Input))
			after = string(value)
			if before != string(old) {
				continue
			}
		}
		held[c.Key] = after
		legal := interleaves(rest, held)
		held[c.Key] = before
		if legal {
			return true
		}
	}
	return done
}

func TestSequentialAgainstAnOracle(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	legal, illegal, missed := 0, 0, 0
	for seed := range uint64(5000) {
		r := rand.New(rand.NewPCG(seed, 42))
		sessions, written := make([][]checktest.Call, 3), map[string][]int{}
		for n := 1; n <= 9; n++ {
			p, key := r.IntN(3), checktest.OneOf(r, "x", "y")
			if own := sessions[p]; len(own) > 0 && own[len(own)-1].Kind == history.Info {
				continue
			}
			c, values := checktest.Write(key, n, 2*n, 2*n+1), written[key]
			switch pick := r.IntN(len(values) + 1); {
			case r.IntN(3) == 0:
			case pick == len(values):
				c = checktest.Read(key, "null", c.Start, c.End)
			case r.IntN(4) == 0:
				c = checktest.CAS(key, values[pick], n, c.Start, c.End)
			default:
				c = checktest.Read(key, strconv.Itoa(values[pick]), c.Start, c.End)
			}
			if c.F != "read" {
				written[key] = append(values, n)
				if r.IntN(6) == 0 {
					c = checktest.Indeterminate(c)
				}
			}
			sessions[p] = append(sessions[p], c)
		}
		got := checktest.Check(t, "sequential", sessionsOf(t, sessions...))
		if interleaves(sessions, map[string]string{"x": "null", "y": "null"}) {
			legal++
			if got.Verdict != checking.Valid { // a history may have no read to check
				require.Equal(t, checking.TestedTooLittle, got.Reason, "seed %d: %s", seed, got.Why)
			}
		} else {
			illegal++
			if got.Verdict != checking.Invalid {
				missed++
			}
		}
	}
	t.Logf("%d legal, %d illegal, %d of them missed", legal, illegal, missed)
	require.Greater(t, min(legal, illegal), 1000)
	require.Zero(t, missed)
}

func TestEventual(t *testing.T) {
	const late = 40_000 // more than the default recovery time after the last write
	finally := func(at1, at2 string) []checktest.Call {
		return []checktest.Call{checktest.Read("x", at1, late, late+1), checktest.AtNode("n2", checktest.Read("x", at2, late, late+1))}
	}
	first := checktest.Write("x", 1, 0, 1)
	for name, c := range map[string]struct {
		calls, final []checktest.Call
		want         string
	}{
		"stale reads":         {[]checktest.Call{first, checktest.Write("x", 2, 2, 3), checktest.Read("x", "1", 4, 5), checktest.Read("x", "null", 6, 7)}, finally("2", "2"), "valid"},
		"either node may win": {[]checktest.Call{first, checktest.AtNode("n2", checktest.Write("x", 2, 2, 3))}, finally("1", "1"), "valid"},
		"concurrent writes":   {[]checktest.Call{first, checktest.Write("x", 2, 1, 3)}, finally("1", "1"), "valid"},
		"indeterminate lost":  {[]checktest.Call{first, checktest.Indeterminate(checktest.Write("x", 2, 2, 3))}, finally("1", "1"), "valid"},
		"indeterminate wins":  {[]checktest.Call{checktest.Indeterminate(first), checktest.Write("x", 2, 2, 3)}, finally("1", "1"), "valid"},
		"absent":              {[]checktest.Call{first}, finally("null", "null"), checking.LostWrite},
		"same node":           {[]checktest.Call{first, checktest.Write("x", 2, 2, 3)}, finally("1", "1"), checking.LostWrite},
		"node had read it":    {[]checktest.Call{first, checktest.AtNode("n2", checktest.Read("x", "1", 2, 3)), checktest.AtNode("n2", checktest.Write("x", 2, 4, 5))}, finally("1", "1"), checking.LostWrite},
		"lost cas":            {[]checktest.Call{first, checktest.AtNode("n2", checktest.CAS("x", 1, 2, 2, 3))}, finally("1", "1"), checking.LostWrite},
		"members differ":      {[]checktest.Call{first}, finally("1", "null"), checking.NoConvergence},
		"failed write":        {[]checktest.Call{checktest.Failed(first)}, finally("1", "1"), checking.DirtyRead},
		"phantom":             {[]checktest.Call{first, checktest.Read("x", "7", 2, 3)}, finally("1", "1"), checking.PhantomValue},
		"read too early":      {[]checktest.Call{first, checktest.Read("x", "null", 20_000, 20_001)}, nil, "unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			requireOutcome(t, checktest.Check(t, "eventual", checktest.HistoryOf(t, slices.Concat(c.calls, c.final)...)), c.want)
		})
	}
}
