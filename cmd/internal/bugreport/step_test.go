package bugreport

import (
	"bytes"
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis"
)

// step returns a step with the fields of one action, in which n1 leads.
func step(t *testing.T, action string) (s fault.Scheduled) {
	t.Helper()
	text := `{"at":"1s","for":"1.5s","leader":"n1","fault":{"deeds":[{` + action + `}]}}`
	require.NoError(t, json.Unmarshal([]byte(text), &s))
	return s
}

func TestStep(t *testing.T) {
	for _, c := range []struct{ target, action, want string }{
		{"raft", `"deed":"kill","nodes":["n1"]`, "kill n1 (the leader) with SIGKILL, and start it again after 1.5s"},
		{"raft", `"deed":"pause","nodes":["n2","n3","n4"]`,
			"pause n2, n3 and n4 with SIGSTOP, and send SIGCONT after 1.5s (n1 is the leader)"},
		{"raft", `"deed":"cut","links":[{"from":"n2","to":"n1"},{"from":"n1","to":"n2"},{"from":"n3","to":"n1"}]`,
			"drop all packets between n1 and n2, from n3 to n1 for 1.5s (n1 is the leader)"},
		{"etcd@v3.7.5", `"deed":"move-leader","nodes":["n1"],"with":{"to":"n2"}`,
			"ask n1 (the leader) to transfer the leadership to n2, as with 'etcdctl move-leader'"},
		{"consul", `"deed":"move-leader","nodes":["n1"]`, "ask n1 (the leader) to transfer the leadership to another " +
			"member, as with 'consul operator raft transfer-leader'"},
		{"etcd", `"deed":"compact","nodes":["n1"]},{"deed":"defragment","nodes":["n2"]`,
			"ask n1 (the leader) to compact the store up to its current revision, as with 'etcdctl compact'; " +
				"also defragment the database of n2, as with 'etcdctl defrag'"},
		{"etcd", `"deed":"freeze","nodes":["n1"],
			"with":{"goroutines":2,"caught":{"n1":["a.F.1","a.G.2"]},"exact":true,"draw":3,"prefer":["b"]}`,
			"hold up to 2 goroutines of n1 (the leader) to reach the failpoint a.F.1 and a.G.2, once, " +
				"for 1.5s from then on, while the rest of the process runs"},
		{"etcd", `"deed":"freeze","nodes":["n1"],"with":{"caught":{"n1":["a.F.1"]},"delay":"1s","during":"compact"}`,
			`hold the next goroutine of n1 (the leader) to reach the failpoint a.F.1 during "compact", once, ` +
				"for 1.5s from then on, while the rest of the process runs"},
		{"etcd", `"deed":"crash-at","nodes":["n1","n2"],"with":{"caught":{"n1":"a.F.1","n2":"a.G.2"},"for":"5ms"}`,
			"stop a goroutine of n1 (the leader) and n2 at the failpoint a.F.1 on n1 and a.G.2 on n2, " +
				"kill the process with SIGKILL 5ms later, and start them again after 1.5s"},
		{"etcd", `"deed":"stall-at","nodes":["n1"],"with":{"point":"a.F.1","for":"20ms"}`,
			"hold the first goroutine of n1 (the leader) that reaches the failpoint a.F.1 for 20ms"},
		{"etcd", `"deed":"stall-at","nodes":["n1"],"with":{"rare":true}`,
			"hold the first goroutine of n1 (the leader) that reaches a random failpoint (rare=true)"},
		{"own", `"deed":"flood","nodes":["n1"],"links":[{"from":"n1","to":"n2"}],"with":{"size":9,"password":"x"}`,
			`apply the action "flood" to n1 (the leader) on the links from n1 to n2 for 1.5s (password=[secret], size=9)`},
		{"own", `"deed":"flood","nodes":["n1"],"with":[1,2]`,
			`apply the action "flood" to n1 (the leader) for 1.5s with [1,2]`},
	} {
		require.Equal(t, c.want, Step(c.target, step(t, c.action)))
	}
}

func TestACommonLeaderIsNamedOnce(t *testing.T) {
	r := staleRead(t, newRun(t, history.Test{}), "k", "1")
	r.Steps = []fault.Scheduled{
		step(t, `"deed":"delay","links":[{"from":"n2","to":"n1"}]`), step(t, `"deed":"move-leader","nodes":["n1"]`),
	}
	text := write(t, r)
	require.Contains(t, text, "`n1` is the member that leads when the steps begin")
	require.Contains(t, text, "`tc netem`")
	require.NotContains(t, text, "the leader)")

	r.Steps[1].Leader = "n2"
	text = write(t, r)
	require.NotContains(t, text, "when the steps begin")
	require.Contains(t, text, "(n2 is the leader)")
}

func TestStart(t *testing.T) {
	const at = fault.Duration(time.Second)
	for want, s := range map[string]fault.Scheduled{
		"At 1s": {At: at},
		"1s after the start of the previous step": {At: at, Relative: true},
		"3ms after the next election":             {When: &fault.Trigger{Event: fault.LeaderElected, After: 3 * time.Millisecond}},
		"0s after the next event logged:vote":     {When: &fault.Trigger{Event: fault.Logged, What: "vote"}},
	} {
		require.Equal(t, want, start(s))
	}
}

// Step ignores errors of its templates, so each built-in phrase runs here.
func TestBuiltInActionsHavePhrases(t *testing.T) {
	for _, family := range nemesis.Default() {
		for kind := range family.Deeds {
			s := step(t, `"nodes":["n1"],"links":[{"from":"n1","to":"n2"}]`)
			var text bytes.Buffer
			require.NoError(t, phrases.ExecuteTemplate(&text, kind, action{Action: s.Fault.Deeds[0], Step: s}))
			require.NotContains(t, text.String(), "\n", kind)
		}
	}
}
