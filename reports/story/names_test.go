package story

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// powerFailure lasts for a second, and undoes changes of some paths.
func powerFailure(index int, at time.Duration, node string, paths ...string) history.Fault {
	evidence, _ := json.Marshal(map[string]map[string][]string{"paths_lost": {node: paths}})
	nodes := []string{node}
	return history.Fault{
		Evidence: evidence,
		Index:    index, Began: at, InForce: at, Healing: at + time.Second, Healed: at + time.Second,
		Impact: history.Impact{Down: nodes, Killed: nodes, Unsynced: nodes},
	}
}

func TestAStoryNamesTheMissingSync(t *testing.T) {
	const s = time.Second
	notes := &history.Notes{Faults: []history.Fault{
		powerFailure(1, 2*s, "n1", "earlier"),
		powerFailure(2, 4*s, "n1", "member/snap/1.snap.db", "member/snap/db", "vote\n"),
		powerFailure(3, 6*s, "n1"),
		powerFailure(4, 8*s, "n2", "other"),
		powerFailure(5, 12*s, "n1", "later"),
	}}
	var story Story
	story.addLostNames(notes, period{from: s, to: 10 * s, nodes: []string{"n1"}})
	require.Len(t, story.Facts, 1)
	require.Equal(t, 2, story.Facts[0].Index)
	require.Contains(t, story.Facts[0].Text, "n1 had not synced its data directory and the directory member/snap,")
	require.Contains(t, story.Facts[0].Text, "member/snap/1.snap.db, member/snap/db and vote")
	require.NotContains(t, story.Facts[0].Text, "\n")

	story = Story{}
	story.addLostNames(notes, period{from: 6 * s, to: 10 * s, nodes: []string{"n1"}})
	require.Empty(t, story.Facts, "the nodes agreed after those failures")
	require.Empty(t, missingSyncs(notes.Faults[2]))
}

func TestAKnownBugDoesNotEndThePeriodOfADivergence(t *testing.T) {
	at := func(at time.Duration, anomaly string, known *history.KnownBug) violation {
		return violation{Anomaly: checking.Anomaly{Name: anomaly}, At: at, Known: known}
	}
	diverged := at(9, checking.DivergedState, nil)
	require.Equal(t, time.Duration(5), periodOf(diverged, []violation{
		at(1, checking.WrongAnswer, &history.KnownBug{Narrow: true}),
		at(5, checking.StaleRead, &history.KnownBug{}),
		diverged,
	}).to)
}
