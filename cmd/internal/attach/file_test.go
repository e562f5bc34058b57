package attach

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

const threeNodes = `cluster: c1
nodes:
  n1: {client: "http://a.example:2379"}
  n2: {client: "http://b.example:2379"}
  n3: {client: "http://c.example:2379", host: admin.c.example}
`

func read(t *testing.T, text string) (*File, error) {
	path := filepath.Join(t.TempDir(), "cluster.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return Read(path)
}

// An error names its field. Only those that share a field are told apart by their words.
func TestBadFiles(t *testing.T) {
	for text, want := range map[string]string{
		"nodes: {}":   ": cluster: ",
		"cluster: c1": "there is no default address",
		"cluster: c1\nnodes: {n2: {client: 'http://a.example:1'}}":       "n1 is missing",
		"cluster: c1\nnodes: {n1: {client: 'a.example:2379'}}":           "write http://HOST:PORT",
		"cluster: c1\nnodes: {n1: {client: 'http://u:pw@a.example:1'}}":  "and nothing else",
		"cluster: c1\nnodes: {n1: {client: 'https://a.example:1'}}":      "https and the field tls go together",
		threeNodes + "exclusiv: true":                                    "exclusiv",
		threeNodes + "prefix: app":                                       "cluster.yaml:6:",
		threeNodes + "max_bytes: 0":                                      ": max_bytes: ",
		threeNodes + "max_bytes: 16MiB":                                  "number",
		threeNodes + "user: root":                                        ": user: ",
		threeNodes + "logs: ['{{.Port}}']":                               ": logs: ",
		threeNodes + "faults: {kill: {do: [a], undo: [b]}}":              "do, undo and check are required",
		threeNodes + "faults: {slow: {do: [a], undo: [b], check: [c]}}":  "impact must say",
		threeNodes + "faults: {swarm: {do: [a], undo: [b], check: [c]}}": "choose another name",
	} {
		_, err := read(t, text)
		require.ErrorContains(t, err, want, text)
	}
}

func TestCommandsAreFilledIn(t *testing.T) {
	f, err := read(t, threeNodes)
	require.NoError(t, err)
	for node, want := range map[string]string{"n1": "n1@a.example", "n3": "n3@admin.c.example"} {
		args, err := f.command([]string{"{{.Node}}@{{.Host}}"}, node)
		require.NoError(t, err)
		require.Equal(t, []string{want}, args)
	}
}

func TestTextStaysAsTyped(t *testing.T) {
	f, err := read(t, "cluster: 0123\nnodes: {n1: {client: 'http://a.example:1', host: 010}}\n"+
		`logs: [true, 1.10, 0x1f, 1e3, no, null, ~, "{{.Host}}", '{{"{{"}}.State}}']`)
	require.NoError(t, err)
	require.Equal(t, "0123", f.Cluster)
	args, err := f.command(f.Logs, "n1")
	require.NoError(t, err)
	require.Equal(t, []string{"true", "1.10", "0x1f", "1e3", "no", "null", "~", "010", "{{.State}}"}, args)
}

func TestErrorsQuoteNoValue(t *testing.T) {
	for _, text := range []string{"logs: [hunter2", "logs: hunter2", "logs: ['{{hunter2}}']", "max_bytes: hunter2", "user: hunter2\nuser: b"} {
		_, err := read(t, threeNodes+text)
		require.Error(t, err, text)
		require.NotContains(t, err.Error(), "hunter2")
	}
}
