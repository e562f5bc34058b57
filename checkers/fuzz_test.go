package checkers

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// Checkers parse the values of a history. Whatever those are, no checker crashes or contradicts its referee.
func FuzzCheckers(f *testing.F) {
	const run = `{"at":0,"process":-3,"kind":"note","f":"test","value":{"version":1,"nodes":["n1","n2"],"companions":["c1"],"checkers":["log"]}}
{"at":1,"process":-3,"kind":"note","f":"phase","value":"load"}
{"at":2,"process":-2,"kind":"note","f":"status","node":"n1","value":{"role":"leader","term":1,"applied":1,"hash":"a"}}
{"at":3,"process":-1,"kind":"invoke","f":"kill","value":{"id":0,"fault":{"nodes":["n1"]},"takes":{"down":["n1"]}}}
{"at":4,"process":-1,"kind":"ok","f":"kill","value":{"id":0,"evidence":{}}}
`
	const end = `{"at":9000000000000000000,"process":-3,"kind":"note","f":"phase","value":"end"}` + "\n"
	call := func(f, asked, answer string) string {
		return `{"at":5,"process":0,"kind":"invoke","f":"` + f + `","node":"n1","key":"k","value":` + asked + "}\n" +
			`{"at":5,"process":0,"kind":"ok","f":"` + f + `","value":` + answer + "}\n"
	}
	for _, calls := range []string{
		call("write", `1`, `1,"version":2`) + call("cas", `[1,2]`, `2`) + call("read", `null`, `1`) + call("await", `{"version":1}`, `{"woken":false}`),
		call("add", `1`, `1`) + call("read", `null`, `[1,2]`),
		call("txn", `[["append",1,1],["r",1,null]]`, `[["append",1,1],["r",1,[1]]]`),
		call("acquire", `null`, `{"token":1}`) + call("write", `7`, `7`) + call("release", `null`, `null`),
		call("grant", `4`, `{"lease":4,"ttl_ms":2000}`) + call("read", `null`, `4`) + call("revoke", `4`, `null`),
		call("put", `{"put":{"key":"k","value":"1"}}`, `{},"revision":2`) +
			call("range", `{"range":{"key":"k"}}`, `{"kvs":[["k","1",2,2,1,0]],"count":1},"revision":9000000000000000000`) +
			call("watch", `{"watch":{"key":"k","from":1}}`, `{"watched":{"created":1,"batches":[{"revision":2,"events":[[["k","1",2,2,1,0],0]]}]}}`),
	} {
		f.Add(calls)
		f.Add(run + calls + end)
	}
	f.Fuzz(func(t *testing.T, text string) {
		h, _, err := history.Read(strings.NewReader(text), "h")
		if err != nil {
			return
		}
		all := Default()
		results, err := all.Run(t.Context(), h, append(all.Names(), "leader:single"), checking.Options{Time: time.Second})
		require.NoError(t, err)
		for _, r := range results {
			require.NotRegexp(t, `^the checker crashed|the engine crashed|a bug in sunder`, r.Why, "%s: %s", r.Checker, r.Attach)
		}
	})
}
