package nodelog

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRaceSummary(t *testing.T) {
	const (
		header = "==================\nWARNING: DATA RACE\n"
		write  = "Write at 0x00c000012345 by goroutine 7:\n  runtime.mapassign()\n      runtime/map.go:1 +0x0\n" +
			"{\"msg\":\"in between\"}\n  go.etcd.io/etcd/server/v3/mvcc.(*store).put()\n      mvcc/a.go:2 +0x1\n" +
			"  main.main()\n      main.go:3 +0x2\n\n"
		read = "Previous read at 0x00c000012345 by main goroutine:\n  example.com/a.Get[go.shape.*a/b.T]()\n" +
			"      a.go:4 +0x3\n\n"
		lost    = "Previous read at 0x00c000012345 by goroutine 8:\n  [failed to restore the stack]\n\n"
		created = "Goroutine 7 (running) created at:\n  main.start()\n      main.go:5 +0x4\n==================\n"
		both    = "a.Get and mvcc.store.put"
	)
	for name, c := range map[string]struct {
		processes []string
		want      []string
	}{
		"a report":           {[]string{header + write + read + created}, []string{both}},
		"in the other order": {[]string{header + read + write + created}, []string{both}},
		"two reports":        {[]string{strings.Repeat(header+write+read+created, 2)}, []string{both, both}},
		"a lost stack":       {[]string{header + write + lost + created}, []string{"mvcc.store.put and unknown"}},
		"a killed process":   {[]string{header + write, read}, nil},
		"no header":          {[]string{write + read}, nil},
	} {
		var got []string
		tap := &Tap{Writer: io.Discard, OnLine: func(line []byte) {
			if functions, ok := strings.CutPrefix(string(line), RaceSummary); ok {
				got = append(got, functions)
			}
		}}
		for _, output := range c.processes {
			_, err := io.WriteString(tap, output)
			require.NoError(t, err)
			tap.Reset()
		}
		require.Equal(t, c.want, got, name)
	}
}
