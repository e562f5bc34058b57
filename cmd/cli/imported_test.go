package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// ednOf expands calls such as "ok read 3; info write 4" to a history in which each has its own process.
func ednOf(calls string) string {
	var b strings.Builder
	for process, call := range strings.Split(calls, "; ") {
		words := strings.SplitN(call, " ", 3)
		fmt.Fprintf(&b, "{:process %d :type :invoke :f :%s :value %s}\n", process, words[1], invoked(words[1], words[2]))
		fmt.Fprintf(&b, "{:process %d :type :%s :f :%s :value %s}\n", process, words[0], words[1], words[2])
	}
	return b.String()
}

func invoked(f, value string) string {
	if f != "read" {
		return value
	}
	if _, fields, ok := strings.Cut(value, " :"); ok {
		return "nil :" + fields
	}
	return "nil"
}

func TestInitialValueHint(t *testing.T) {
	const later = "ok read 0; ok write 3; ok read 3; ok write 0; ok read 0"
	const never = "ok read 0; ok write 3; ok read 3"
	for name, c := range map[string]struct{ calls, flags, hint string }{
		"written later":   {later, "", "0"},
		"compact":         {later, "--engine compact", "0"},
		"porcupine":       {later, "--engine porcupine", "0"},
		"unique":          {never, "--engine unique", "0"},
		"another start":   {later, "--initial 1", "0"},
		"a string":        {`ok read "a"; ok write 1; ok read 1; ok write "a"`, "", `'"a"'`},
		"cas":             {"ok cas [4 1]; ok read 1; ok write 4", "", "4"},
		"not the culprit": {"info write 0; ok read 0; ok write 3; info cas [0 5]; ok read 5", "", "0"},
		"a failed write":  {"fail write 0; " + never, "", "0"},
		"two keys":        {"ok read 7 :key 1; ok read 7 :key 2; ok write 1 :key 2; ok read 1 :key 2", "", "7"},
		"sequential":      {never, "--checker sequential", "0"},
		"eventual":        {never, "--checker eventual", "0"},
		"transactions":    {"ok txn [[:r 1 0] [:w 1 2]]; ok txn [[:r 1 2]]", "--consistency-model read-committed", "0"},

		"after a write":     {"ok write 3; ok read 0; ok write 0", "", ""},
		"never written":     {"ok write 3; ok read 0", "", ""},
		"two starts":        {"ok read 0; ok read 1; ok write 0; ok write 1", "", ""},
		"keys that differ":  {"ok read 0 :key 1; ok read 1 :key 2", "", ""},
		"a stale read too":  {later + "; ok read 3", "", ""},
		"two phantoms":      {never + "; ok read 9", "--checker sequential", ""},
		"an ambiguous read": {"ok txn [[:r 1 0]]; ok txn [[:w 1 0]]", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			args := append([]string{"check", writeFile(t, "history.edn", ednOf(c.calls))}, strings.Fields(c.flags)...)
			code, stdout, stderr := typed(t, args...)
			require.Equal(t, child.Invalid, code, stdout+stderr)
			if c.hint == "" {
				require.NotContains(t, stdout, "--initial")
				return
			}
			require.Contains(t, stdout, "pass --initial "+c.hint+".")
			code, stdout, _ = typed(t, append(args, "--initial", strings.Trim(c.hint, "'"))...)
			want := child.Valid
			if name == "eventual" { // it needs a read long after the last write
				want = child.Unknown
			}
			require.Equal(t, want, code, stdout)
		})
	}
}

func TestBroadcastHistories(t *testing.T) {
	const sent, final = "ok broadcast 0; ok broadcast 1; ", " :final? true"
	for name, c := range map[string]struct {
		calls string
		code  int
		says  string
	}{
		"stale":           {sent + "ok read nil; ok read [1]; ok read [1 0]" + final, child.Valid, "2 stale reads"},
		"duplicate":       {sent + "ok read [0 1 0]" + final, child.Valid, "1 duplicate"},
		"topology":        {`ok topology {"n0" ["n1"]}; ` + sent + "ok read [0 1]", child.Valid, "none was lost"},
		"indeterminate":   {sent + "info broadcast 2; ok read [0 1]" + final, child.Valid, "none was lost"},
		"lost":            {sent + "ok read [0 1]; ok read [1 1]" + final, child.Invalid, "is lost"},
		"all lost":        {sent + "ok read [0 1]" + final + "; ok read nil" + final, child.Invalid, "is lost"},
		"one node misses": {sent + "ok read [1]" + final + "; ok read [0 1]" + final, child.Invalid, "is missing"},
		"never sent":      {sent + "ok read [0 1 2]" + final, child.Invalid, "never added"},
		"no final read":   {sent + "ok read [0]; fail read nil" + final, child.Unknown, "no final read"},
	} {
		t.Run(name, func(t *testing.T) {
			path := writeFile(t, "history.edn", ednOf(c.calls))
			for _, flags := range [][]string{nil, {"--checker", "set:eventual"}} {
				code, stdout, stderr := typed(t, append([]string{"check", path}, flags...)...)
				require.Equal(t, c.code, code, stdout+stderr)
				require.Contains(t, stdout, c.says)
			}
		})
	}
}

func TestRunsGetNoInitialValueHint(t *testing.T) {
	const note = `{"at":0,"process":-3,"kind":"note","f":"test","value":{"version":1,"target":"raft"}}` + "\n"
	const calls = `{"at":1,"process":0,"kind":"invoke","f":"read"}
{"at":2,"process":0,"kind":"ok","f":"read","value":0}
`
	for text, hinted := range map[string]bool{calls: true, note + calls: false} {
		code, stdout, stderr := typed(t, "check", writeFile(t, "history.jsonl", text), "--checker", "linear")
		require.Equal(t, child.Invalid, code, stdout+stderr)
		require.Equal(t, hinted, strings.Contains(stdout, "--initial"), stdout)
	}
}
