package input

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

func TestDetect(t *testing.T) {
	long := strings.Repeat("x", 300<<10)
	for name, c := range map[string]struct {
		text string
		want Format
	}{
		"EDN without commas":     {`{:type :invoke :f :read :process 0}`, Jepsen},
		"EDN in a vector":        {`[{:type :ok :f :read :process 0}]`, Jepsen},
		"EDN after a comma":      {`, {:type :invoke :f :read}`, Jepsen},
		"EDN after a comment":    {";; :ok :read\n{:type :invoke :f :read}", Jepsen},
		"EDN with a tag":         {`#jepsen.history.Op{:type :invoke :f :read}`, Jepsen},
		"EDN with a string key":  {`{"node" 1 :type :invoke :f :read}`, Jepsen},
		"the same in a vector":   {`[{"node" :n1 :type :invoke :f :read}]`, Jepsen},
		"EDN after many blanks":  {strings.Repeat("\n", 5000) + `{:type :invoke :f :read}`, Jepsen},
		"truncated EDN":          {`{:type :invoke :f :read`, Jepsen},
		"text":                   {"0 :invoke :read nil\n", Text},
		"text of the nemesis":    {":nemesis\t:info\t:start\tnil\n", Text},
		"log with brackets":      {"[12:00:00] INFO jepsen.util - 0 :invoke :read nil\n", Log},
		"log with a long start":  {long + "\nINFO jepsen.util - 0 :invoke :read nil\n", Log},
		"JSON with a long value": {`{"value":"` + long + `","type":"invoke","f":"write"}`, JSON},
		"JSON in an array":       {`[ {"type": "invoke"} ]`, JSON},
		"truncated JSON":         {`{"type":"invoke","f`, JSON},
		"sunder":                 {`{"at":1,"process":0,"kind":"invoke","f":"read"}`, Sunder},
		"malformed sunder":       {`{"at":1,"process":0 "kind":"invoke"}`, Sunder},
		"empty":                  {"", Sunder},
	} {
		t.Run(name, func(t *testing.T) {
			got, r := detect(strings.NewReader(c.text))
			require.Equal(t, c.want, got)
			text, err := io.ReadAll(r)
			require.NoError(t, err)
			require.Equal(t, c.text, string(text))
		})
	}
}

func TestDetectKeepsAReadError(t *testing.T) {
	_, r := detect(iotest.TimeoutReader(strings.NewReader("0 :invoke :read nil\n")))
	_, err := io.ReadAll(r)
	require.ErrorIs(t, err, iotest.ErrTimeout)
}

func FuzzDetect(f *testing.F) {
	for _, seed := range []string{`[#a{:type :ok :f :read}]`, "0 :ok :read 1\n", `[{"type":"ok"}]`, "jepsen.util - 0 :ok :read"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		format, r := detect(strings.NewReader(text))
		require.Contains(t, formats, format)
		all, err := io.ReadAll(r)
		require.NoError(t, err)
		require.Equal(t, text, string(all))
	})
}
