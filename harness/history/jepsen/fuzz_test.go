package jepsen

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// A form becomes JSON of a bounded size, and the same JSON if it is wrapped in a vector.
func FuzzForm(f *testing.F) {
	for _, seed := range []string{
		`nil`, `+1N`, `1/2`, `"a\u00e9\n"`, `\a`, `##NaN`, `#{3 1 "x"}`, `{:b 1 [2] {3 4}}`, `#inst "1"`, `(1 #_2 ;3` + "\n)",
		`{{{{{{"\"" 1} 1} 1} 1} 1} 1}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s := &scanner{buf: []byte(text)}
		v, err := s.value(nil)
		if err != nil {
			return
		}
		require.True(t, json.Valid(v), "%q became %q", text, v)
		require.Less(t, len(v), 100*len(text))
		if wrapped, err := (&scanner{buf: []byte("[" + text[:s.pos] + " ]")}).value(nil); err == nil && s.pos < len(text) {
			require.Equal(t, "["+string(v)+"]", string(wrapped))
		}
	})
}

// fuzzReader checks that a text is refused with a short message, or becomes a history that sunder can store.
func fuzzReader(f *testing.F, read func(io.Reader, string) (*history.History, error), seeds ...string) {
	for _, seed := range seeds {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		h, err := read(strings.NewReader(text), "h")
		if err != nil {
			require.Less(t, len(err.Error()), 1000)
			return
		}
		for e := range h.Events() {
			require.True(t, json.Valid(e.Line()), "%s", e.Line())
			require.Equal(t, 1, bytes.Count(e.Line(), []byte("\n")))
			require.NotEmpty(t, e.F)
		}
		require.NoError(t, WriteEDN(io.Discard, h, nil))
	})
}

func FuzzReadEDN(f *testing.F) {
	fuzzReader(f, ReadEDN, register, "["+register+"]",
		`#jepsen.history.Op{:process :a :type :invoke :value [[:append 1 2] [:r 1]]} {:process :a :type :info :error [:x]}`,
		`({:type :invoke :f :cas :value [:k 1 2]} {:type :fail :f :cas :value [:k 1 2] :error :mismatch :found 3})`)
}

func FuzzReadJSON(f *testing.F) {
	fuzzReader(f, ReadJSON,
		`[{"process":0,"type":"invoke","f":"write","value":1,"time":5},{"process":0,"type":"ok","f":"write","value":1}]`,
		`{"process":"a","type":"invoke","value":[["r",1,null]]} {"process":"nemesis","type":"info","f":[1]}`,
		`{"type":"invoke","f":"read","value":["k",null]} {"type":"fail","f":"read","error":{"a":1}}`)
}

func FuzzReadLog(f *testing.F) {
	fuzzReader(f, ReadLog, "INFO  jepsen.util - 0\t:invoke\t:cas\t[1 2]\nINFO  jepsen.core - x\njepsen.print: 0 :info :cas :timed-out\n")
}

func FuzzReadText(f *testing.F) {
	fuzzReader(f, ReadText, "0\t:invoke\t:add\t1\n:nemesis\t:info\t:start\tnil\n0\t:fail\t:add\t1\tan error\n  of two lines\n")
}
