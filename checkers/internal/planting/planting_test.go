//go:build integration

package planting

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

var (
	violations = flag.Int("violations", 400, "number of violations to plant")
	seed       = flag.Uint64("seed", 1, "seed of their places")
)

// goal is the percentage of each checker's violations that should be found.
const goal = 95

// belowGoal has lower bounds for the checkers that miss the goal, so that they get no worse.
// docs/project/results.md has their shares and the reasons.
var belowGoal = map[string]int{"lease": 85, "stored": 89, "wakeup": 76}

// A site is the part of a recorded run that one checker has passed.
type site struct {
	file, checker string
	notes         *history.Notes
	events        []history.Event // without the calls of other workloads
	ops           []history.Op    // with indices into events
	excused       map[string]int
	focus         []period // to which violations are confined; nil for the whole run
}

// A violation is a change of a site that certainly breaks the checker's property, unless an excuse applies.
type violation struct {
	// replaced events take the place of those with the same index.
	replaced, added []history.Event
	// at is when the violation happens, if that is not the time of its first event.
	at time.Duration
	// exempt are the rules that exempt a whole period from the check, if they cover the node (or any) between from and to.
	exempt   []*excuse.Rule
	node     string
	from, to time.Duration
}

func (v *violation) time() time.Duration {
	return cmp.Or(v.at, slices.Concat(v.replaced, v.added)[0].At)
}

// A planter tries one random place, and returns nil if that does not lend itself to its kind of violation.
type planter func(*rand.Rand, *site) *violation

func historyOf(t *testing.T, events []history.Event) *history.History {
	h := &history.History{}
	for i, e := range events {
		e.Index = i
		if err := h.Append(e); err != nil {
			t.Fatal(err)
		}
	}
	require.NoError(t, h.Notes().Err())
	return h
}

// check returns the checker's result for the site's workload.
func (s *site) check(t *testing.T, h *history.History, workload string) checking.Result {
	results, err := checkers.Default().Run(t.Context(), h, []string{s.checker}, checking.Options{})
	require.NoError(t, err)
	return results[slices.IndexFunc(results, func(r checking.Result) bool { return r.Workload == "" || r.Workload == workload })].Counted()
}

// sitesOf also asserts that a real run is fully accounted for.
func sitesOf(t *testing.T, path string) (sites []*site) {
	h, _, err := history.ReadFile(path)
	require.NoError(t, err)
	test := h.Notes().Test
	results, err := checkers.Default().Run(t.Context(), h, test.Checkers, checking.Options{})
	require.NoError(t, err)
	for _, r := range checking.Counted(results) {
		if test.Caveat != "" && r.Verdict == checking.Invalid || r.Unchecked { // the target documents stale reads
			continue
		}
		if r.Checker == "lease" && filepath.Base(path) == "consul-deposed.jsonl.zst" {
			// It was recorded without Consul's logged retries, so no evidence names its early expiry.
			require.Equal(t, checking.Invalid, r.Verdict)
			continue
		}
		if !assert.Equal(t, checking.Valid, r.Verdict, "%s: %s: %s", path, r.Checker, r.Why) ||
			!assert.NotNil(t, r.Tally, "%s: %s", path, r.Checker) {
			continue
		}
		for name := range r.Tally.Excused {
			require.True(t, listed(name, r.Checker), "%s: the table does not give %s the excuse %s", path, r.Checker, name)
		}
		if planters[r.Checker] == nil {
			continue
		}
		s := &site{file: strings.TrimSuffix(filepath.Base(path), ".jsonl.zst"), checker: r.Checker, excused: r.Tally.Excused}
		for i := range h.Len() {
			if e := h.Event(i); e.Process < 0 || r.Workload == "" || test.WorkloadOf(e.Process) == r.Workload {
				e.Index = len(s.events)
				s.events = append(s.events, e)
			}
		}
		own := historyOf(t, s.events)
		s.notes, s.ops = own.Notes(), slices.Collect(own.Ops())
		sites = append(sites, s)
	}
	return sites
}

func listed(name, checker string) bool {
	checker, _, _ = strings.Cut(checker, ":")
	return slices.ContainsFunc(excuse.Table, func(r *excuse.Rule) bool {
		return r.Name == name && r.Effect == excuse.Allowed && (r.Checkers == nil || slices.Contains(r.Checkers, checker))
	})
}

// outcome returns the verdict on a violation or, if an excuse let it pass, the name of that.
func (s *site) outcome(t *testing.T, v *violation) string {
	events := slices.Concat(s.events, v.added)
	for _, e := range v.replaced {
		events[e.Index] = e
	}
	if v.added != nil {
		slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	}
	h := historyOf(t, events)
	r := s.check(t, h, s.notes.Test.WorkloadOf(s.ops[0].Call.Process))
	if r.Verdict != checking.Valid {
		return r.Verdict.String()
	}
	for _, name := range slices.Sorted(maps.Keys(r.Tally.Excused)) {
		if r.Tally.Excused[name] > s.excused[name] && listed(name, s.checker) {
			return name
		}
	}
	for _, rule := range v.exempt {
		if r.Tally.Excused[rule.Name] > 0 && slices.ContainsFunc(s.notes.Test.Nodes, func(node string) bool {
			return excuse.For(h).Covers(rule, cmp.Or(v.node, node), v.from, v.to)
		}) {
			return rule.Name
		}
	}
	return r.Verdict.String()
}

func pick[T any](r *rand.Rand, all []T) T { return all[r.IntN(len(all))] }

// sitesIn returns the sites of the recorded runs in a directory, by checker.
func sitesIn(t *testing.T, dir string) map[string][]*site {
	files, err := filepath.Glob(filepath.Join(dir, "*.zst"))
	require.NoError(t, err)
	sites := map[string][]*site{}
	for _, file := range files {
		for _, s := range sitesOf(t, file) {
			sites[s.checker] = append(sites[s.checker], s)
		}
	}
	return sites
}

func TestPlantedViolations(t *testing.T) {
	sites, eventful := sitesIn(t, "testdata"), sitesIn(t, "testdata/situations")
	t.Run("removed evidence", func(t *testing.T) {
		r := rand.New(rand.NewPCG(*seed, 0))
		for _, checker := range slices.Sorted(maps.Keys(needs)) {
			require.NotEmpty(t, sites[checker])
			for _, s := range sites[checker] {
				s.removeEvidence(t, r)
			}
		}
	})
	n := (*violations-1)/len(planters) + 1
	t.Run("anywhere", func(t *testing.T) {
		for _, checker := range slices.Sorted(maps.Keys(planters)) {
			t.Run(checker, func(t *testing.T) {
				found := plant(t, sites[checker], planters[checker], n)
				if n >= 400 { // smaller samples vary too much
					assert.GreaterOrEqual(t, 100*found, cmp.Or(belowGoal[checker], goal)*n, "narrow the excuses")
				}
			})
		}
	})
	for _, c := range situations {
		t.Run("after "+c.name, func(t *testing.T) {
			n := (2*n + 4) / 5
			planted, invalid := 0, 0
			for checker := range strings.FieldsSeq(c.checkers) {
				t.Run(checker, func(t *testing.T) {
					narrowed := c.narrow(slices.Concat(sites[checker], eventful[checker]))
					found := plant(t, narrowed, excusable(narrowed, planters[checker]), n)
					planted += n
					invalid += found
					if n >= 200 {
						assert.GreaterOrEqual(t, 100*found, cmp.Or(c.belowGoal[checker], goal)*n, "narrow the excuses")
					}
				})
			}
			t.Logf("%s: %d of %d invalid", t.Name(), invalid, planted)
		})
	}
}

// plant plants n violations, one at a time, and returns how many were called invalid. One that is tolerated as a known
// bug, or that makes the verdict unknown, is not among them.
func plant(t *testing.T, sites []*site, planters map[string]planter, n int) (invalid int) {
	require.NotEmpty(t, sites, "no recorded run has this checker and these events")
	require.NotEmpty(t, planters, "no recorded run has a place for any violation")
	r := rand.New(rand.NewPCG(*seed, 0))
	kinds, others := slices.Sorted(maps.Keys(planters)), map[string]int{}
	for i := range n {
		kind := kinds[i%len(kinds)]
		s, v := place(r, sites, planters[kind], 1_000_000)
		require.NotNil(t, v, "no recorded run has a place for this violation: %s", kind)
		outcome := s.outcome(t, v)
		assert.NotEqual(t, "valid", outcome, "%s in %s, at %v", kind, s.file, v.time())
		if outcome == "invalid" {
			invalid++
		} else {
			others[fmt.Sprintf("%s in %s: %s", kind, s.file, outcome)]++
		}
	}
	t.Logf("%s: %d of %d invalid (%.1f %%); others: %v", t.Name(), invalid, n, 100*float64(invalid)/float64(n), others)
	return invalid
}

// excusable returns the planters that have a place in some sites. It leaves out phantoms: no excuse allows one, so they
// would only raise the share.
func excusable(sites []*site, all map[string]planter) map[string]planter {
	all = maps.Clone(all)
	maps.DeleteFunc(all, func(kind string, plant planter) bool {
		if kind == "phantom" || len(sites) == 0 {
			return true
		}
		_, v := place(rand.New(rand.NewPCG(0, 0)), sites, plant, 20_000)
		return v == nil
	})
	return all
}

// place returns the first violation that a planter finds in some tries, or nil.
func place(r *rand.Rand, sites []*site, plant planter, tries int) (*site, *violation) {
	for range tries {
		s := pick(r, sites)
		if v := plant(r, s); v != nil && s.inFocus(v) {
			return s, v
		}
	}
	return nil, nil
}
