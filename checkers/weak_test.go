package checkers

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// sessionsOf builds a history in which each list of calls is one process.
func sessionsOf(t *testing.T, processes ...[]call) *history.History {
	var events []history.Event
	for p, calls := range processes {
		for _, c := range calls {
			c.node = cmp.Or(c.node, "n1")
			events = append(events, callEvents(p, c)...)
		}
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	h := &history.History{}
	for _, e := range events {
		require.NoError(t, h.Append(e))
	}
	return h
}

func requireOutcome(t *testing.T, r Result, want string) {
	t.Helper()
	got := r.Verdict.String()
	if r.Verdict == Invalid {
		got = r.Findings[0].Anomaly.Name
	}
	require.Equal(t, want, got, r.Why)
}

func TestSequential(t *testing.T) {
	writer := []call{wrote("x", 1, 0, 1), wrote("x", 2, 2, 3), wrote("y", 3, 4, 5)}
	for name, c := range map[string]struct {
		other []call
		want  string
	}{
		"stale reads":      {[]call{read("x", "null", 10, 11), read("x", "1", 12, 13), read("y", "null", 14, 15)}, "valid"},
		"goes back":        {[]call{read("x", "2", 10, 11), read("x", "1", 12, 13)}, NotSequential},
		"at another node":  {[]call{read("x", "2", 10, 11), on("n2", read("x", "1", 12, 13))}, "valid"},
		"after an error":   {[]call{read("x", "2", 10, 11), failed(read("x", "", 12, 13)), read("x", "1", 14, 15)}, "valid"},
		"across keys":      {[]call{read("y", "3", 10, 11), read("x", "1", 12, 13)}, NotSequential},
		"misses own write": {[]call{wrote("z", 4, 10, 11), read("z", "null", 12, 13)}, NotSequential},
		"lost update":      {[]call{swapped("x", 1, 4, 10, 11), on("n2", swapped("x", 1, 5, 12, 13))}, LostUpdate},
		"phantom":          {[]call{read("x", "9", 10, 11)}, PhantomValue},
		"from the future":  {[]call{read("x", "9", 10, 11), wrote("x", 9, 12, 13)}, PhantomValue},
		"failed write":     {[]call{failed(wrote("x", 9, 10, 11)), read("x", "9", 12, 13)}, DirtyRead},
		"nothing read":     {nil, "unknown"},
		"written twice":    {[]call{wrote("x", 1, 10, 11)}, "unknown"},
	} {
		t.Run(name, func(t *testing.T) { requireOutcome(t, check(t, "sequential", sessionsOf(t, writer, c.other)), c.want) })
	}
}

// interleaves is the oracle: it tries every order of the sessions' calls, with and without the indeterminate ones.
func interleaves(sessions [][]call, held map[string]string) bool {
	done := true
	for p, calls := range sessions {
		if len(calls) == 0 {
			continue
		}
		done = false
		c, rest := calls[0], slices.Clone(sessions)
		rest[p] = calls[1:]
		if c.kind == history.Info && interleaves(rest, held) {
			return true
		}
		before, after := held[c.key], c.ask
		switch c.f {
		case "read":
			if after = before; before != c.tell {
				continue
			}
		case "cas":
			old, value, _ := history.Pair([]byte(c.ask))
			if after = string(value); before != string(old) {
				continue
			}
		}
		held[c.key] = after
		legal := interleaves(rest, held)
		if held[c.key] = before; legal {
			return true
		}
	}
	return done
}

func TestSequentialAgainstAnOracle(t *testing.T) {
	legal, illegal, missed := 0, 0, 0
	for seed := range uint64(5000) {
		r := rand.New(rand.NewPCG(seed, 42))
		sessions, written := make([][]call, 3), map[string][]int{}
		for n := 1; n <= 9; n++ {
			p, key := r.IntN(3), oneOf(r, "x", "y")
			if own := sessions[p]; len(own) > 0 && own[len(own)-1].kind == history.Info {
				continue
			}
			c, values := wrote(key, n, 2*n, 2*n+1), written[key]
			switch pick := r.IntN(len(values) + 1); {
			case r.IntN(3) == 0:
			case pick == len(values):
				c = read(key, "null", c.start, c.end)
			case r.IntN(4) == 0:
				c = swapped(key, values[pick], n, c.start, c.end)
			default:
				c = read(key, strconv.Itoa(values[pick]), c.start, c.end)
			}
			if c.f != "read" {
				if written[key] = append(values, n); r.IntN(6) == 0 {
					c = inDoubt(c)
				}
			}
			sessions[p] = append(sessions[p], c)
		}
		got := check(t, "sequential", sessionsOf(t, sessions...))
		if interleaves(sessions, map[string]string{"x": "null", "y": "null"}) {
			legal++
			require.NotEqual(t, Invalid, got.Verdict, "seed %d: %s", seed, got.Why)
		} else if illegal++; got.Verdict != Invalid {
			missed++
		}
	}
	t.Logf("%d legal, %d illegal, %d of them missed", legal, illegal, missed)
	require.Greater(t, min(legal, illegal), 1000)
	require.Zero(t, missed)
}

func TestEventual(t *testing.T) {
	const late = 40_000 // more than the default recovery time after the last write
	finally := func(at1, at2 string) []call {
		return []call{read("x", at1, late, late+1), on("n2", read("x", at2, late, late+1))}
	}
	first := wrote("x", 1, 0, 1)
	for name, c := range map[string]struct {
		calls, final []call
		want         string
	}{
		"stale reads":         {[]call{first, wrote("x", 2, 2, 3), read("x", "1", 4, 5), read("x", "null", 6, 7)}, finally("2", "2"), "valid"},
		"either node may win": {[]call{first, on("n2", wrote("x", 2, 2, 3))}, finally("1", "1"), "valid"},
		"concurrent writes":   {[]call{first, wrote("x", 2, 1, 3)}, finally("1", "1"), "valid"},
		"indeterminate lost":  {[]call{first, inDoubt(wrote("x", 2, 2, 3))}, finally("1", "1"), "valid"},
		"indeterminate wins":  {[]call{inDoubt(first), wrote("x", 2, 2, 3)}, finally("1", "1"), "valid"},
		"absent":              {[]call{first}, finally("null", "null"), LostWrite},
		"same node":           {[]call{first, wrote("x", 2, 2, 3)}, finally("1", "1"), LostWrite},
		"node had read it":    {[]call{first, on("n2", read("x", "1", 2, 3)), on("n2", wrote("x", 2, 4, 5))}, finally("1", "1"), LostWrite},
		"lost cas":            {[]call{first, on("n2", swapped("x", 1, 2, 2, 3))}, finally("1", "1"), LostWrite},
		"members differ":      {[]call{first}, finally("1", "null"), NoConvergence},
		"failed write":        {[]call{failed(first)}, finally("1", "1"), DirtyRead},
		"phantom":             {[]call{first, read("x", "7", 2, 3)}, finally("1", "1"), PhantomValue},
		"read too early":      {[]call{first, read("x", "null", 20_000, 20_001)}, nil, "unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			requireOutcome(t, check(t, "eventual", historyOf(t, slices.Concat(c.calls, c.final)...)), c.want)
		})
	}
}
