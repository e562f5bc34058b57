package history

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

func gzipped(text []byte) []byte {
	var out bytes.Buffer
	z := gzip.NewWriter(&out)
	z.Write(text)
	z.Close()
	return out.Bytes()
}

func zstdPacked(text []byte) []byte {
	z, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	return z.EncodeAll(text, nil)
}

// endless repeats a byte.
type endless byte

func (e endless) Read(p []byte) (int, error) {
	return copy(p, bytes.Repeat([]byte{byte(e)}, len(p))), nil
}

func TestInputBeyondTheLimitsIsRefused(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	const begin = `{"at":1,"process":0,"kind":"invoke","f":"write","value":`
	long := strings.Repeat("0", 10_000)
	calls := bytes.Repeat([]byte(begin+"1}\n"+`{"at":1,"process":0,"kind":"ok","f":"write"}`+"\n"), 1<<20/100)
	text := strings.NewReader
	for name, c := range map[string]struct {
		file io.Reader
		want string
	}{
		"an endless line":    {io.MultiReader(text(begin+`"`), endless('a')), "h:1: not a history event: the line is longer than the limit of 16 MiB"},
		"a deep value":       {text(begin + strings.Repeat("[", 201) + strings.Repeat("]", 201) + "}\n"), "nested more than 200 deep"},
		"a deep last line":   {text(begin + strings.Repeat("[", 300)), "nested more than 200 deep"},
		"a long non-value":   {text(begin + long + "}\n"), "is not JSON"},
		"a long field name":  {text(`{"` + long + `":1}`), "unknown field"},
		"a long kind":        {text(`{"kind":"` + long + `"}`), "is not one of"},
		"long zeros":         {text(`{"at":` + long + `}`), "leading zero"},
		"a long fraction":    {text(`{"at":1.` + long + `}`), "expected an integer"},
		"a gzip bomb":        {bytes.NewReader(bytes.Repeat(gzipped(calls), 100)), "expands more than 200 times"},
		"a zstd bomb":        {bytes.NewReader(bytes.Repeat(zstdPacked(calls), 100)), "expands more than 2000 times"},
		"a bomb in a bomb":   {bytes.NewReader(gzipped(bytes.Repeat(gzipped(calls), 100))), "expands more than 200 times"},
		"three layers":       {bytes.NewReader(gzipped(zstdPacked(gzipped(sample(1))))), "compressed more than 2 times"},
		"a window of 1 GiB":  {text("\x28\xb5\x2f\xfd\x00\xa0\x01\x00\x00"), "window is larger than the limit of 128 MiB"},
		"a segment of 1 GiB": {text("\x28\xb5\x2f\xfd\xa0\x00\x00\x00\x40\x01\x00\x00"), "window is larger than the limit of 128 MiB"},
	} {
		t.Run(name, func(t *testing.T) {
			_, _, err := Read(c.file, "h")
			require.ErrorContains(t, err, c.want)
			require.Less(t, len(err.Error()), 200)
		})
	}
}

func TestAHugeFileIsRefusedUnread(t *testing.T) {
	path := filepath.Join(t.TempDir(), "sparse")
	require.NoError(t, os.WriteFile(path, nil, 0o644))
	require.NoError(t, os.Truncate(path, limits.HistoryBytes+1))
	_, _, err := ReadFile(path)
	require.ErrorContains(t, err, "larger than the limit of 32 GiB")
}

func TestInputAtTheLimitsIsRead(t *testing.T) {
	const begin = `{"at":1,"process":0,"kind":"invoke","f":"write","value":`
	for name, file := range map[string][]byte{
		"depth":      []byte(begin + strings.Repeat("[", 200) + strings.Repeat("]", 200) + "}\n"),
		"length":     []byte(begin + `"` + strings.Repeat("a", limits.EventBytes-len(begin)-3) + "\"}\n"),
		"two layers": gzipped(zstdPacked([]byte("\ufeff" + begin + "1}\n"))),
	} {
		h, warning, err := Read(bytes.NewReader(file), "h")
		require.NoError(t, err, name)
		require.Empty(t, warning, name)
		require.Equal(t, 1, h.Len(), name)
	}
}

func TestProcessNumbersDoNotSizeATable(t *testing.T) {
	var h History
	for process := 1000; process < 1<<24; process *= 2 {
		require.NoError(t, h.Append(Event{Process: process, Kind: Invoke, F: "read"}))
	}
	require.Less(t, len(h.clients.low), 10_000)
}

func TestADescriptionHasFewNodes(t *testing.T) {
	names := make([]string, limits.Nodes+1)
	for i := range names {
		names[i] = fmt.Sprintf(`"n%d"`, i)
	}
	var h History
	require.NoError(t, h.Append(Event{Process: Controller, Kind: Note, F: FTest,
		Value: fmt.Appendf(nil, `{"version":1,"checkers":["log"],"nodes":[%s]}`, strings.Join(names, ","))}))
	require.ErrorContains(t, h.Notes().Err(), "more than 1000 nodes")
}
