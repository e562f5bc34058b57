package nemesis

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// parseWords parses the sentence "at 1s WORDS for 1s".
func parseWords(words string) (*fault.Stream, error) {
	s, err := Default().ParseSchedule(fmt.Appendf(nil, "faults: ['at 1s %s for 1s']", words))
	if err != nil {
		return nil, err
	}
	return s.Faults[0].Pick, nil
}

// oneFollower is a cluster in which n2 leads, and only n4 follows it.
func oneFollower() fault.View {
	return fault.View{
		Nodes: node.Names(5), Up: []string{"n1", "n2", "n3", "n4"}, Leaders: []string{"n2"},
		OtherVersions: []string{"v2"},
		Statuses: map[string]history.Status{
			"n1": {Role: "candidate"}, "n2": {Role: "leader", Leader: "n2"},
			"n3": {Role: "follower"}, "n4": {Role: "follower", Leader: "n2"},
		},
	}
}

func TestFollowers(t *testing.T) {
	for name, c := range map[string]struct {
		change func(v *fault.View)
		want   []string
	}{
		"it names the leader":     {func(*fault.View) {}, []string{"n4"}},
		"none names the leader":   {func(v *fault.View) { delete(v.Statuses, "n4") }, []string{"n3"}},
		"a learner":               {func(v *fault.View) { v.Statuses["n4"] = history.Status{Role: "learner", Leader: "n2"} }, []string{"n3"}},
		"the target has no roles": {func(v *fault.View) { v.Statuses = nil }, []string{"n1", "n3", "n4"}},
		"a deposed leader":        {func(v *fault.View) { v.Leaders = []string{"n2", "n4"} }, []string{"n3"}},
		"no leader":               {func(v *fault.View) { v.Leaders = nil }, nil},
		"only a candidate runs":   {func(v *fault.View) { v.Up = []string{"n1", "n2"} }, nil},
	} {
		v := oneFollower()
		c.change(&v)
		require.Equal(t, c.want, selector.Followers(v), name)
	}
}

func TestEveryFamilyOfSingleNodesHitsAFollower(t *testing.T) {
	r := aRand()
	for name, family := range Default() {
		streams, err := Default().Parse(name+"@follower", 1, 1)
		if !slices.Contains(family.Selectors, selector.One) {
			require.Error(t, err, name)
			continue
		}
		require.NoError(t, err)
		require.Contains(t, streams[0].Aiming, capability.Leader, name)

		v, leaderless := oneFollower(), oneFollower()
		v.Avoid = []string{history.FollowerDiskErrors}
		leaderless.Leaders = nil
		chosen := 0
		for range 50 {
			require.Nil(t, streams[0].Nemesis.Next(r, leaderless), name)
			if f := streams[0].Nemesis.Next(r, v); f != nil {
				require.Equal(t, []string{"n4"}, f.Nodes, f.Name())
				chosen++
			}
		}
		require.Positive(t, chosen, name)
	}
}

func TestLinksInSentences(t *testing.T) {
	for words, want := range map[string]string{
		"cut between leader and follower":       "cut n2>n4 n4>n2",
		"cut between n1 and n3":                 "cut n1>n3 n3>n1",
		"cut from follower to leader":           "cut n4>n2",
		"cut from leader":                       "cut n2>n1 n2>n3 n2>n4 n2>n5",
		"one-way to leader":                     "cut n1>n2 n3>n2 n4>n2 n5>n2",
		"partition from n1,n2":                  "cut n1>n3 n1>n4 n1>n5 n2>n3 n2>n4 n2>n5",
		"hold between n1,n2 and n3":             "hold n1>n3 n2>n3 n3>n1 n3>n2",
		"refuse from n1 to n2":                  "refuse n1>n2",
		"delay:2s from leader to follower":      "delay n2>n4",
		"loss:most to follower":                 "lose n1>n4 n2>n4 n3>n4 n5>n4",
		"flaky between n1 and leader":           "flap n1>n2 n2>n1",
		"reset from leader to n3":               "reset n2>n3",
		"hold-connection from leader to n3":     "hold-connection n2>n3",
		"cut from one to n1,n2,n3,n5":           "cut n4>n1 n4>n2 n4>n3 n4>n5",
		"cut between follower and follower":     "", // there is only one
		"cut between follower and n4":           "",
		"cut between leader and n2":             "",
		"cut from n5 to n1":                     "", // n5 is down
		"cut between n1 and n9":                 "",
		"cut from n1,n2,n3,n4,n5":               "",
		"cut between follower and n1,n2,n3,n5 ": "cut n1>n4 n2>n4 n3>n4 n4>n1 n4>n2 n4>n3 n4>n5 n5>n4",
	} {
		stream, err := parseWords(words)
		require.NoError(t, err, words)
		f := stream.Nemesis.Next(aRand(), oneFollower())
		if want == "" {
			require.Nil(t, f, words)
			continue
		}
		require.NoError(t, Default().Deeds().Check(*f, node.Names(5)), words)
		var links []string
		for _, l := range f.Deeds[0].Links {
			links = append(links, l.From+">"+l.To)
		}
		slices.Sort(links)
		require.Equal(t, want, f.Deeds[0].Kind+" "+strings.Join(links, " "), words)
	}
}

func TestLinksFitAnyCluster(t *testing.T) {
	streams, err := Default().Parse("partition@between-leader-and-follower+delay:1s@from-follower-to-follower", 1, 1)
	require.NoError(t, err)
	for size := 1; size <= 9; size++ {
		layout := fault.Layout{Nodes: node.Names(size)}
		require.Equal(t, size >= 2, fault.CanAct(streams[0].Nemesis, layout), size)
		require.Equal(t, size >= 3, fault.CanAct(streams[1].Nemesis, layout), size)
	}
}

func TestSettingsInSentences(t *testing.T) {
	for words, want := range map[string]string{
		"delay:2s leader":          `delay:2s delay {"by":"2s"}`,
		"delay:long leader":        `delay:long delay {"by":"500ms"}`,
		"delay:1.5s to n1":         `delay:1.5s delay {"by":"1.5s"}`,
		"slow-disk:700ms follower": `slow-disk:700ms slow-syncs {"by":"700ms"}`,
		"loss:30% n1":              `loss:30% lose {"share":0.3}`,
		"corrupt:0.5% all":         `corrupt:0.5% corrupt {"share":0.005}`,
		"rate:64KiB one":           `rate:64KiB narrow {"bytes_per_s":65536}`,
		"disk-error:write leader":  `disk-error:write break-disk {"error":"write"}`,
		"full follower":            `disk-error:full break-disk {"error":"full"}`,
	} {
		stream, err := parseWords(words)
		require.NoError(t, err, words)
		f := stream.Nemesis.Next(aRand(), oneFollower())
		require.Equal(t, want, fmt.Sprintf("%s %s %s", f.Name(), f.Deeds[0].Kind, f.Deeds[0].With))
	}
}

func TestBadSentencesSuggestTheForm(t *testing.T) {
	for words, want := range map[string]string{
		"cut n1 n2":                      `cut needs links, which are written like "between leader and follower"`,
		"cut between n1 n2":              `links are written like "between`,
		"cut from":                       `links are written like "between`,
		"cut from leader to a follower":  `the end of a link is leader, follower, one or a list of nodes, got "a-follower"`,
		"cut between n1 and n1":          "a link joins two different nodes",
		"cut from leader to leader":      "a link joins two different nodes",
		"one-way between n1 and n2":      `one-way needs a direction, such as "from n1 to n2"`,
		"isolate from leader":            `isolate chooses its own links; write "partition from leader"`,
		"kill from n1 to n2":             "kill does not apply to links",
		"kill n1 n2":                     `"kill n1,n3"`,
		"kill followers":                 "choose from one, leader, follower, minority",
		"partition n1>n2":                "links such as between-n1-and-n2",
		"move-leader follower":           "choose from leader",
		"delay 2s leader":                `like "delay:2s follower"`,
		"delay:2 leader":                 "choose from short, long, jittery, an amount such as 2s",
		"delay:5s leader":                "at most 3s",
		"delay:-1s leader":               "must be above 0s",
		"loss:0.3 leader":                "an amount such as 30%",
		"loss:NaN% leader":               "an amount such as 30%",
		"loss:100% leader":               "below 1",
		"rate:0KiB leader":               "at least 1000 bytes/s",
		"slow-disk:0s leader":            "must be above 0s",
		"isolate leader for 1s and then": "is not one selector",
	} {
		_, err := parseWords(words)
		require.ErrorContains(t, err, want, words)
	}
	_, err := Default().ParseSchedule([]byte("faults: [at 1s cut from n1 to follower for 1s while n1 leads]"))
	require.ErrorContains(t, err, `leave out "while n1 leads"`)
}

func TestAnObjectNeedsNoFamily(t *testing.T) {
	s, err := Default().ParseSchedule([]byte("faults: [{at: 1s, for: 1s, fault: {deeds: [{deed: pause, nodes: [n1]}]}}]"))
	require.NoError(t, err)
	require.NoError(t, s.Check(Default().Deeds(), fault.Layout{Nodes: node.Names(3)}, time.Minute))
	require.Equal(t, "pause", s.Faults[0].Name())
}

// The server runs for as long as its disk fails. If its process ends, the next one starts only with a healthy disk.
func TestADiskFailsUntilTheHeal(t *testing.T) {
	for name, c := range map[string]struct {
		with          string
		exits, killed bool
		restarts      bool
	}{
		"it survives":            {with: `{"error":"write"}`},
		"it exits":               {with: `{"error":"sync"}`, exits: true, restarts: true},
		"another fault kills it": {with: `{"error":"full"}`, killed: true, restarts: true},
		"its reads fail":         {with: `{"error":"read"}`, restarts: true},
		"it needs a restart":     {with: `{"error":"write","restart":true}`, restarts: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, fleet := t.Context(), harnesstest.New(harnesstest.Mistakes{})
				cl := cluster.New(fleet, fleet, node.Names(3), func(string) {})
				require.NoError(t, cl.Launch(ctx, 1, func(string) io.Writer { return io.Discard }))
				n2 := cl.Node("n2")
				first := n2.Exited()
				ended := func(exited <-chan struct{}) bool {
					synctest.Wait()
					select {
					case <-exited:
						return true
					default:
						return false
					}
				}

				in := cl.NewInjection()
				require.NoError(t, breakDisk.Do(ctx, in, fault.Action{Nodes: []string{"n2"}, With: []byte(c.with)}))
				if c.exits {
					require.NoError(t, n2.Kill(ctx))
					synctest.Wait()
					require.NoError(t, cl.Revive(ctx))
				}
				if c.killed {
					other := cl.NewInjection()
					require.NoError(t, other.Hold(ctx, killed, "n2"))
					require.NoError(t, other.Heal(ctx))
				}
				synctest.Sleep(time.Minute)
				require.Equal(t, c.exits || c.killed, ended(n2.Exited()))
				require.Equal(t, []string{"n2"}, fleet.Slow(), "the disk still fails")

				require.NoError(t, in.Heal(ctx))
				require.Empty(t, fleet.Slow())
				require.Equal(t, c.restarts, ended(first))
				require.False(t, ended(n2.Exited()))
				require.Equal(t, node.Names(3), cl.View(ctx).Up)
				require.NoError(t, cl.Close())
			})
		})
	}
}
