package history

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// The scanner accepts exactly the values that encoding/json does, except for its documented cases.
func FuzzValue(f *testing.F) {
	for _, seed := range []string{
		`0`, `012`, `-1`, `1.5e3`, `12x`, `null`, `nul`, `truefalse`, `[]`, `{}`, `[}`, `[1,]`, `[[1,2],[]]`, `[1]]`, `{"a"}`,
		`{"a":}`, `{"a":1,}`, `{1:2}`, `{"a":[{"b":null}],"c":"d"}`, `"\u00e9"`, `"é"`, `[ 1 , 2 ]`, `[01]`, `["a":1]`,
		strings.Repeat("[", 70) + strings.Repeat("]", 70), strings.Repeat(`{"a":`, 70) + "1" + strings.Repeat("}", 70),
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if end := plainValue(text, 0); end > 0 {
			require.True(t, json.Valid(text[:end]), "%q", text[:end])
		}
		d := decoder{buf: text}
		value, err := d.any()
		if err == nil {
			require.True(t, json.Valid(value), "%q", value)
			require.Equal(t, string(value), string(ValueOf(value).Text()))
		}
		if json.Valid(text) && !limits.TooDeep(text) && !bytes.Contains(text, []byte("\n")) &&
			bytes.Equal(text, bytes.ToValidUTF8(text, nil)) {
			require.NoError(t, err)
			require.Equal(t, bytes.TrimSpace(text), value)
			var elements []json.RawMessage
			first, second, ok := Pair(text)
			require.Equal(t, json.Unmarshal(text, &elements) == nil && len(elements) == 2, ok)
			if ok {
				require.Equal(t, []json.RawMessage{first, second}, elements)
			}
		}
	})
}

// A file is refused with a short message, or else is the same after it is written and read again.
func FuzzRead(f *testing.F) {
	f.Add(sample(3))
	f.Add(gzipped(sample(3)))
	f.Add(zstdPacked(sample(3)))
	f.Add([]byte(`{"at":0,"process":-3,"kind":"note","f":"test","value":{"version":1,"nodes":["n1"],"checkers":["log"]}}
{"at":1,"process":-3,"kind":"note","f":"phase","value":"load"}
{"at":2,"process":-2,"kind":"note","f":"claim","node":"n1","value":{"term":1,"source":"log"}}
{"at":3,"process":-1,"kind":"invoke","f":"kill","value":{"id":0,"fault":{"nodes":["n1"]},"takes":{"down":["n1"]}}}
{"at":4,"process":-1,"kind":"ok","f":"kill","value":{"id":0,"evidence":{}}}
{"at":5,"process":-1,"kind":"invoke","f":"heal","value":{"id":0}}
{"at":6,"process":7,"kind":"invo`))
	f.Fuzz(func(t *testing.T, file []byte) {
		h, _, err := Read(bytes.NewReader(file), "h")
		if err != nil {
			require.Less(t, len(err.Error()), 1000)
			return
		}
		var written []byte
		for e := range h.Events() {
			written = appendEvent(written, &e)
		}
		again, warning, err := Read(bytes.NewReader(written), "h")
		require.NoError(t, err)
		require.Empty(t, warning)
		require.Equal(t, h.Len(), again.Len())
		for e := range h.Events() {
			require.Equal(t, e, again.Event(e.Index))
		}
		require.Equal(t, h.Notes(), again.Notes())
	})
}

// Any input that Strictly accepts decodes the same with encoding/json, and has exactly spelled field names.
func FuzzStrictly(f *testing.F) {
	for _, seed := range []string{
		`{"term":7,"source":"log"}`, `{"term":7,"term":8}`, `{"Term":7}`, `{"source":"log"}`, `{"term":1.0}`, `null`, `{"term":1}{}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got, err := Strictly[Claim](text, "term")
		if err != nil {
			return
		}
		var want Claim
		require.NoError(t, json.Unmarshal(text, &want))
		require.Equal(t, want, got)
		var fields map[string]json.RawMessage
		require.NoError(t, json.Unmarshal(text, &fields))
		require.Contains(t, fields, "term")
		for name := range fields {
			require.Contains(t, []string{"term", "source"}, name)
		}
	})
}
