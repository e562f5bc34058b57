package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

const (
	skewLines = `{"process":0,"type":"invoke","value":[["r","x"],["w","y",1]]}
{"process":1,"type":"invoke","value":[["r","y"],["w","x",2]]}
{"process":0,"type":"ok","value":[["r","x",0],["w","y",1]]}
{"process":1,"type":"ok","value":[["r","y",0],["w","x",2]]}
{"process":0,"type":"invoke","value":[["r","x"]]}
{"process":0,"type":"ok","value":[["r","x",2]]}
`
	namedEDN = `{:process :east :type :invoke :f :read} {:process :east :type :ok :f :read :value 3}`
)

func TestCheckFormatsAndModels(t *testing.T) {
	for _, c := range []struct {
		text  string
		flags string
		code  int
		want  string
	}{
		{skewLines, "--initial 0", child.Invalid, "(G2: write skew); repeatable read and serializability are violated"},
		{skewLines, "--initial 0 --format json", child.Invalid, `"name": "G2"`},
		{skewLines, "--initial 0 --consistency-model snapshot-isolation", child.Valid, "snapshot isolation holds"},
		{skewLines, "--consistency-model causal", child.Usage, "unknown consistency model"},
		{staleJSONL, "--consistency-model serializable", child.Usage, "applies to transactions"},
		{staleJSONL + "\n \n", "", child.Invalid, "not linearizable"},
		{namedEDN, "", child.Invalid, "(process :east,"},
	} {
		args := append([]string{"check", writeFile(t, "history", c.text)}, strings.Fields(c.flags)...)
		code, stdout, stderr := typed(t, args...)
		require.Equal(t, c.code, code, "%s: %s%s", c.flags, stdout, stderr)
		require.Contains(t, stdout+stderr, c.want)
	}
}

func TestForeignTextIsQuotedInEveryFormat(t *testing.T) {
	const foreign = `"\n::error::x\u001b[2J##[error]y"`
	for _, text := range []string{
		`{"at":1,"process":0,"kind":"invoke","f":"read","node":@,"key":@}` + "\n" + `{"at":2,"process":0,"kind":"ok","f":"read","value":@}`,
		`{"at":1,"process":0,"kind":"invoke","f":"add","value":1}` + "\n" + `{"at":2,"process":1,"kind":"invoke","f":@}`,
		`{:process @ :type :invoke :value [[:r @]]} {:process @ :type :ok :value [[:r @ @]]}`,
		`{:process @ :type :ok :f :read}`,
		`{:process 0 :type @ :f :read}`,
	} {
		path := writeFile(t, "history", strings.ReplaceAll(text, "@", foreign)+"\n")
		for _, format := range []string{"text", "json"} {
			_, stdout, stderr := typed(t, "check", path, "--format", format)
			require.Contains(t, stdout+stderr, "::error::x")
			require.NotRegexp(t, `(?m)^\s*::|\x1b|##\[`, stdout+stderr)
		}
	}
}

func TestExportOfSeveralKeysWarnsOfTheFormat(t *testing.T) {
	path := writeFile(t, "history.jsonl", staleJSONL+`{"at":7,"process":3,"kind":"invoke","f":"read","key":"y"}`+"\n")
	_, _, stderr := typed(t, "export", path)
	require.Contains(t, stderr, "for elle-cli, export one key at a time, as with --key x")
	_, _, stderr = typed(t, "export", path, "--key", "x")
	require.Empty(t, stderr)
}
