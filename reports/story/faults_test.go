package story

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// recorded returns a fault as it is read from a history that does not say how its nodes are down.
func recorded(t *testing.T, f history.Fault) history.Fault {
	f.Impact = (&run{t: t}).breaks(f.F, 10, 20, f.Impact).historyOf(history.Test{
		Version: 1, Nodes: []string{"n1", "n2", "n3", "n4", "n5"}, Checkers: []string{"linear"},
	}).Notes().Faults[0].Impact
	return f
}

func TestFaultSentence(t *testing.T) {
	links := func(pairs ...string) (all []history.Link) {
		for i := 0; i < len(pairs); i += 2 {
			all = append(all, history.Link{From: pairs[i], To: pairs[i+1]})
		}
		return all
	}
	both := func(pairs ...string) (all []history.Link) {
		for i := 0; i < len(pairs); i += 2 {
			all = append(all, links(pairs[i], pairs[i+1], pairs[i+1], pairs[i])...)
		}
		return all
	}
	for want, f := range map[string]struct {
		f      string
		impact history.Impact
	}{
		"n4 was paused from 1.000 s to 2.000 s.":                               {"pause", history.Impact{Down: []string{"n4"}}},
		"n1 and n2 were killed at 1.000 s and started again by 2.000 s.":       {"kill", history.Impact{Down: []string{"n1", "n2"}}},
		"n1 and n2 lost power at 1.000 s and started again by 2.000 s.":        {"power:torn", history.Impact{Down: []string{"n1", "n2"}}},
		"n1 was paused from 1.000 s to 2.000 s.":                               {"freeze", history.Impact{Down: []string{"n1"}, Paused: []string{"n1"}}},
		"n1 was killed and lost synced data (amnesia) at 1.000 s":              {"amnesia", history.Impact{Down: []string{"n1"}}},
		"n1 had a slow disk from 1.000 s to 2.000 s.":                          {"slow-disk:stalled", history.Impact{Disk: []string{"n1"}}},
		"n1 had a wrong clock from 1.000 s to 2.000 s.":                        {"clock:slow", history.Impact{Clock: []string{"n1"}}},
		"n1 was killed at 1.000 s and started again by 2.000 s.":               {"failpoint:crash", history.Impact{Down: []string{"n1"}}},
		"n1, n2 and n3 were unplugged from 1.000 s to 2.000 s.":                {"unplug", history.Impact{Down: []string{"n1", "n2", "n3"}}},
		"n1 was down (shake) from 1.000 s to 2.000 s.":                         {"shake", history.Impact{Down: []string{"n1"}}},
		"n1 was cut off from n2 n3 from 1.000 s to 2.000 s.":                   {"partition:isolate", history.Impact{Cut: both("n1", "n2", "n3", "n1")}},
		"n4 and n5 were cut off from n1 n2 n3 from 1.000 s to 2.000 s.":        {"partition", history.Impact{Cut: both("n1", "n4", "n1", "n5", "n2", "n4", "n2", "n5", "n3", "n4", "n3", "n5")}},
		"Links were cut (n1>n2) from 1.000 s to 2.000 s.":                      {"partition:one-way", history.Impact{Cut: links("n1", "n2")}},
		"Links were cut (n1>n2, n2>n1, n2>n3) from 1.000 s to 2.000 s.":        {"partition", history.Impact{Cut: append(both("n1", "n2"), links("n2", "n3")...)}},
		"Links lost packets (n1>n2) from 1.000 s to 2.000 s.":                  {"loss", history.Impact{Lossy: links("n1", "n2")}},
		"Links were slow (n1>n2, n2>n1, n1>n3, n3>n1 and 2 more) from 1.000 s": {"delay", history.Impact{Slow: both("n1", "n2", "n1", "n3", "n1", "n4")}},
		"Links garbled packets (n1>n2) from 1.000 s to 2.000 s.":               {"reorder", history.Impact{Garbled: links("n1", "n2")}},
		"The fault failpoint:stall was active from 1.000 s to 2.000 s.":        {"failpoint:stall", history.Impact{}},
		"The fault compact was active from 1.000 s to 2.000 s.":                {"compact", history.Impact{}},
	} {
		require.Contains(t, FaultSentence(recorded(t, history.Fault{F: f.f, Impact: f.impact, Began: time.Second, InForce: time.Second, Healed: 2 * time.Second})), want)
	}
	at := history.Fault{F: "failpoint:crash", Impact: history.Impact{Down: []string{"n1"}}, InForce: time.Second, Healed: 2 * time.Second}
	at.Evidence = json.RawMessage(`{"stood_at":{"n1":"before\u001bSave"}}`)
	require.Equal(t, `n1 was killed at the failpoint "before\x1bSave" at 1.000 s and started again by 2.000 s.`, FaultSentence(recorded(t, at)))
	at.F = "failpoint-power:torn"
	require.Contains(t, FaultSentence(recorded(t, at)), `n1 lost power at the failpoint "before`)
	at.F, at.Impact.Disk = "failpoint:error", at.Impact.Down
	require.Contains(t, FaultSentence(recorded(t, at)), `n1 was killed after an error at the failpoint "before`)
	disk := history.Fault{
		F: "disk-error:sync", Impact: history.Impact{Down: []string{"n1"}, Disk: []string{"n1"}}, InForce: time.Second, Healed: 2 * time.Second,
	}
	disk.Evidence = json.RawMessage(`{"disk_failed":["n1"]}`)
	require.Equal(t, "n1 was killed after a disk error at 1.000 s and started again by 2.000 s.", FaultSentence(recorded(t, disk)))
	disk.Evidence = json.RawMessage(`{"disk_failed":null}`)
	require.Equal(t, "n1 lost power at 1.000 s and started again by 2.000 s.", FaultSentence(recorded(t, disk)), "it had nothing to write")
	never := history.Fault{F: "pause", Impact: history.Impact{Down: []string{"n1"}}, InForce: time.Second, Healed: history.Never}
	require.Equal(t, "n1 was paused from 1.000 s until the end.", FaultSentence(recorded(t, never)))
	never.F = "kill"
	require.Equal(t, "n1 was killed at 1.000 s.", FaultSentence(recorded(t, never)))
}

func TestAStallThatEndsByItself(t *testing.T) {
	f := history.Fault{
		F: "freeze:block", Impact: history.Impact{Frozen: []string{"n1"}}, Early: 4 * time.Second,
		InForce: time.Second, Healing: 13 * time.Second, Healed: 17 * time.Second,
	}
	require.Contains(t, FaultSentence(f), "from 1.000 s to 13.000 s")
}
