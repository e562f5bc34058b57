package canonical

import (
	"bytes"
	"encoding/json"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/internal/referee"
	"github.com/sunder-dev/sunder/harness/history"
)

// Two values have the same canonical text, and the same ID, exactly if the referee finds them equal.
func FuzzOf(f *testing.F) {
	for _, seed := range [][2]string{
		{`1`, `1.0e0`}, {`100`, `1e2`}, {`-0`, `0.0`}, {`1e18`, `1000000000000000000`}, {`"\u0061"`, `"a"`}, {`null`, ` null`},
		{`"\ud800"`, `"\ud801"`}, {`"\ud83d\ude00"`, `"😀"`}, {`{"a":1,"b":[2]}`, `{"b":[ 2 ],"a":0,"a":1}`}, {`1e9999999`, `[`},
	} {
		f.Add([]byte(seed[0]), []byte(seed[1]))
	}
	f.Fuzz(func(t *testing.T, a, b []byte) {
		var table Table
		var texts [2]string
		var ids [2]ID
		for i, value := range [][]byte{a, b} {
			text, ok := Of(history.ValueOf(value))
			if !ok || !json.Valid(value) || !utf8.Valid(value) {
				return
			}
			require.True(t, referee.SameJSON(value, []byte(text)), "%s became %s", value, text)
			id, err := table.ID(value)
			require.NoError(t, err)
			texts[i], ids[i] = text, id
		}
		require.Equal(t, texts[0] == texts[1], ids[0] == ids[1])
		if !bytes.Contains(a, []byte(`\u0000half`)) && !bytes.Contains(b, []byte(`\u0000half`)) { // the referee's own mark
			require.Equal(t, referee.SameJSON(a, b), texts[0] == texts[1])
		}
	})
}

// The scanner terminates on any input, and splits an array as encoding/json does.
func FuzzScanner(f *testing.F) {
	for _, seed := range []string{`[]`, `[1, "a,]\"" ,[2,[3]],{"b":[]}]`, `[1,]`, `[12,1.0,1e1,1234567890123456789,0]`, `["\`, `7`, `[[1]`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got := []json.RawMessage{}
		s := Scan(text)
		isArray := s.Open()
		for isArray && s.More() {
			got = append(got, s.Value())
		}
		var want []json.RawMessage
		if json.Unmarshal(text, &want) == nil && want != nil {
			require.True(t, isArray && s.Done())
			require.Equal(t, want, got)
			var table Table
			s = Scan(text)
			s.Open()
			for _, element := range want {
				require.True(t, s.More())
				scanned, _ := s.ID(&table)
				id, _ := table.ID(element)
				require.Equal(t, id, scanned)
			}
		}
	})
}
