package described

import (
	"encoding/json"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// A target file is complete, or is refused with an error that names it. Parsing starts no program.
func FuzzParse(f *testing.F) {
	f.Add([]byte(whole))
	f.Add([]byte("program: sh\narguments: [1.10, &a 007, *a]\ndriver: {program: sh, operations: [read, write, status]}\n"))
	f.Add([]byte("program: sh\nmaelstrom: lin-kv\n"))
	countedLoop := regexp.MustCompile(`range[^}]*\d`) // a template is the user's program, and may take any time
	f.Fuzz(func(t *testing.T, text []byte) {
		if countedLoop.Match(text) {
			t.Skip()
		}
		d, err := Parse("db.yaml", text)
		if err != nil {
			require.Regexp(t, `^db\.yaml:`, err.Error())
			return
		}
		require.Regexp(t, nameForm, d.Name)
		require.Contains(t, d.Ports, portClient)
	})
}

// A string at a path of an HTTP answer is the one that encoding/json finds there.
func FuzzAnswer(f *testing.F) {
	for _, seed := range []string{`{"a":{"b":"n1"}}`, `{"a":{"b":1.50}}`, `{"a":{"b":null}}`, `{"a":[]}`, `{"a":{"b":""}} 1`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		got, err := jsonAt(body, "a.b")
		if err != nil {
			return
		}
		var outer, inner map[string]json.RawMessage
		require.NoError(t, json.Unmarshal(body, &outer))
		require.NoError(t, json.Unmarshal(outer["a"], &inner))
		var want *string
		if json.Unmarshal(inner["b"], &want) != nil {
			want = new(string(inner["b"])) // a number, as it is written
		}
		require.Equal(t, want, got)
	})
}
