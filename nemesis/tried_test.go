package nemesis

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// overlapped returns the history of a run with three holds: one caught a goroutine, one caught none, and the run ended
// during the last. A catch has the given further evidence.
func overlapped(t *testing.T, evidence string) *history.History {
	h, at := &history.History{}, time.Duration(0)
	add := func(process int, kind history.Kind, f, value string) {
		at += time.Second
		require.NoError(t, h.Append(history.Event{At: at, Process: process, Kind: kind, F: f, Value: json.RawMessage(value)}))
	}
	add(history.Controller, history.Note, history.FTest, `{"version":1,"nodes":["n1"],"checkers":["linear"]}`)
	add(history.Controller, history.Note, history.FPhase, `"load"`)
	const hold = `{"id":%d,"takes":{"frozen":["n1"]},"fault":{"family":"freeze","deeds":[{"deed":"freeze","nodes":["n1"],` +
		`"with":{"goroutines":1,"during":"compact","then":["election","crash"]}}]}}`
	caught := `{"id":%d,"evidence":{"held_at":{"n1":["p"]}` + evidence + `},"pinned":{"0":{"caught":{"n1":["p"]}}}}`
	for id, outcome := range []string{caught, `{"id":%d,"nothing":true}`, caught} {
		add(history.Nemesis, history.Invoke, "freeze", fmt.Sprintf(hold, id))
		add(history.Nemesis, map[bool]history.Kind{true: history.OK, false: history.Info}[outcome == caught], "freeze",
			fmt.Sprintf(outcome, id))
		add(history.Nemesis, history.Invoke, history.FHeal, fmt.Sprintf(`{"id":%d}`, id))
		add(history.Nemesis, history.OK, history.FHeal, fmt.Sprintf(`{"id":%d}`, id))
	}
	require.NoError(t, h.Notes().Err())
	return h
}

func TestOnlyAHoldInsideItsOperationIsCredited(t *testing.T) {
	tried := Tried{}
	tried.RecordInside(overlapped(t, ""))
	require.Equal(t, Tried{"compact": {"": {"election": 2, "crash": 2, "*": 2}}}, tried)

	tried = Tried{}
	tried.RecordInside(overlapped(t, `,"inside":"compact","missed":["q"]`))
	once := map[string]int{"election": 1, "crash": 1, "*": 1}
	require.Equal(t, Tried{"compact": {"p": once, "": once, "q": {"": 1}}}, tried)
}

func TestAScheduleRecordsTheFailpointThatWasCaught(t *testing.T) {
	s, err := fault.ScheduleOf(overlapped(t, ""))
	require.NoError(t, err)
	require.NoError(t, s.Check(Default().Deeds(), fault.Layout{Nodes: []string{"n1"}}, time.Minute))
	settings, err := fault.Settings[trap.FreezeSettings](s.Faults[0].Fault.Deeds[0])
	require.NoError(t, err)
	require.Equal(t, trap.FreezeSettings{
		Goroutines: 1, During: "compact", Then: []string{"election", "crash"}, Caught: map[string][]string{"n1": {"p"}},
	}, settings)
}

func TestTriedMergesWithoutCountingThePastTwice(t *testing.T) {
	a, b := Tried{"compact": {"p": {"crash": 3, "alarm": 1}}}, Tried{"compact": {"p": {"crash": 2}, "q": {"crash": 1}}}
	a.Merge(b)
	a.Merge(b)
	require.Equal(t, Tried{"compact": {"p": {"crash": 3, "alarm": 1}, "q": {"crash": 1}}}, a)
}

func TestTriedFollowsRenamedFailpoints(t *testing.T) {
	tried := Tried{"compact": {"wal.Save.1": {"crash": 2}, "beforeSave": {"crash": 1}}}
	tried.Rename(map[string]string{"wal.Save.1": "wal.Save~mu.Lock"})
	require.Equal(t, Tried{"compact": {"wal.Save~mu.Lock": {"crash": 2}, "beforeSave": {"crash": 1}}}, tried)
}

func TestStoredCountsSurviveTheirTypedForm(t *testing.T) {
	stored := Tried{
		"compact": {"p": {"crash": 3, "*": 4, "": 2, "!": 1}, "": {"alarm": 5, "*": 5}},
		"alarm":   {"r": {}},
	}
	counts := stored.counts()
	site := trap.Site{Operation: "compact", Point: "p"}
	require.Equal(t, []int{3, 4, 2, 1}, []int{
		counts.Overlaps[trap.Overlap{Site: site, Then: "crash"}], counts.Attempts[site], counts.InVain[site], counts.Fatal[site],
	})

	again := Tried{}
	again.add(counts)
	require.Equal(t, stored, again)
}

func TestGuidanceKeepsAUsersOwnAction(t *testing.T) {
	var got trap.StopSettings
	own := Default()["failpoint"]
	own.Deeds = fault.ActionKinds{crashAction: {Do: func(_ context.Context, _ *fault.Injection, a fault.Action) (err error) {
		got, err = fault.Settings[trap.StopSettings](a)
		return err
	}}}
	guided := Families{"failpoint": own}.Continue(Tried{}).StallAtRare(nil, nil).Prefer([]string{"p"}).Prefer(nil)

	require.Len(t, guided.Deeds(), 1)
	require.NoError(t, guided.Deeds()[crashAction].Do(t.Context(), nil, fault.Action{With: []byte(`{"draw":7}`)}))
	require.Equal(t, trap.StopSettings{Seed: 7, Prefer: []string{"p"}}, got)
}
