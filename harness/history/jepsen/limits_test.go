package jepsen

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// repeating is an endless text.
type repeating string

func (r repeating) Read(p []byte) (int, error) {
	return copy(p, strings.Repeat(string(r), len(p)/len(r)+1)), nil
}

func TestInputBeyondTheLimitsIsRefused(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	endless := func(begin, again string) io.Reader { return io.MultiReader(strings.NewReader(begin), repeating(again)) }
	fields := func(format string) (text string) {
		for i := range limits.EventFields + 1 {
			text += fmt.Sprintf(format, i)
		}
		return text
	}
	broken := func(begin string) io.Reader {
		return io.MultiReader(strings.NewReader(begin), iotest.ErrReader(io.ErrUnexpectedEOF))
	}
	const tooLong = "the operation is longer than the limit of 16 MiB"
	deep := strings.Repeat("[", 201) + strings.Repeat("]", 201)
	for name, c := range map[string]struct {
		read func(io.Reader, string) (*history.History, error)
		file io.Reader
		want string
	}{
		"an EDN string":      {ReadEDN, endless("{:type :invoke :f :read}\n\n{:value\n\"", "a"), "h:3: " + tooLong},
		"an EDN comment":     {ReadEDN, endless(";", "a"), "h:1: " + tooLong},
		"escapes":            {ReadEDN, strings.NewReader(`{:value "` + strings.Repeat("\x01", 3<<20) + `"}`), tooLong},
		"a JSON string":      {ReadJSON, endless(`[{"value":"`, "a"), "h: " + tooLong},
		"a line":             {ReadText, endless("0 :invoke :read nil\n", "a"), "h:2: " + tooLong},
		"deep EDN":           {ReadEDN, strings.NewReader("{:value " + deep + "}"), "nested more than 200 deep"},
		"deep JSON":          {ReadJSON, strings.NewReader(`{"value":` + deep + "}"), "nested more than 200 deep"},
		"a deep line":        {ReadLog, strings.NewReader("jepsen.util - 0 :invoke :write " + deep + "\n"), "nested more than 200 deep"},
		"maps in keys":       {ReadEDN, strings.NewReader("{:value " + strings.Repeat("{", 50) + ":a" + strings.Repeat(" 1}", 50) + "}"), "in the keys of maps more than 4 deep"},
		"EDN fields":         {ReadEDN, strings.NewReader("{" + fields(":a%d 1 ") + "}"), "more than 1000 fields"},
		"JSON fields":        {ReadJSON, strings.NewReader("{" + fields(`"a%d":1,`) + `"b":1}`), "more than 1000 fields"},
		"a long process":     {ReadText, strings.NewReader(strings.Repeat("p", 1000) + " :ok :read 1\n"), "without an open call"},
		"a cut EDN archive":  {ReadEDN, broken("{:type :invoke :f :read}"), "unexpected EOF"},
		"a cut log archive":  {ReadText, broken("0 :invoke :read nil\n"), "unexpected EOF"},
		"a cut JSON archive": {ReadJSON, broken(`{"type":"invoke","f":"read"}`), "unexpected EOF"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := c.read(c.file, "h")
			require.ErrorContains(t, err, c.want)
			require.Less(t, len(err.Error()), 250)
		})
	}
}

// A long string is converted in pieces, which must not split a character.
func TestLongStringsSurvive(t *testing.T) {
	want := strings.Repeat("€\n", 50_000) + strings.Repeat("€", 50_000)
	value, err := (&scanner{buf: []byte(`"` + want + `"`)}).value(nil)
	require.NoError(t, err)
	var got string
	require.NoError(t, json.Unmarshal(value, &got))
	require.Equal(t, want, got)
}

// A file may be longer than the window, and an error still names its line.
func TestLinesAreCountedAcrossWindows(t *testing.T) {
	const lines = 24
	padding := ";" + strings.Repeat("a", 1<<20) + "\n"
	text := strings.Repeat("{:type :invoke :f :read} {:type :ok :f :read :value 1}"+padding, lines)
	h, err := ReadEDN(strings.NewReader(text), "h")
	require.NoError(t, err)
	require.Equal(t, 2*lines, h.Len())
	_, err = ReadEDN(strings.NewReader(text+"{:type :ok :f :read}"), "h")
	require.ErrorContains(t, err, fmt.Sprintf("h:%d: ", lines+1))
}
