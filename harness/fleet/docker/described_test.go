//go:build linux && integration

package docker

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fleet/fleettest"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/described"
)

// A target file with an image runs in containers, with a role, a preparation, another user, and other arguments at a
// restart.
func TestAFileWithAnImage(t *testing.T) {
	engine := anEngine(t)
	image, err := ownImage()
	require.NoError(t, err)
	text, err := os.ReadFile("../../../targets/described/testdata/raft.yaml")
	require.NoError(t, err)
	d, err := described.Parse("raft.yaml", []byte(strings.NewReplacer(
		"PROGRAM", "/sunder",
		"--dir={{.DataDir}}", "--dir=state", // only the working directory is writable
		"--election-timeout=200ms", "--election-timeout={{if .FirstStart}}200ms{{else}}never{{end}}",
	).Replace(string(text))+`image: `+image+`
root: false
workdir: "{{.DataDir}}"
prepare: [{program: /sunder, arguments: [--help]}]
roles: {other: {program: /sunder, arguments: [guardd, '{"listen": "{{.Self.Addr "client"}}"}']}}
`))
	require.NoError(t, err)
	target, err := described.New(*d)
	require.NoError(t, err)
	fleet := New(engine, Config{Name: t.Name(), Agent: image, Image: d.Image})
	exits := make(chan string, 2)
	c := cluster.New(target, fleet, node.Names(1), func(node string) { exits <- node })
	defer func() { require.NoError(t, c.Close()) }()
	var log fleettest.Output
	require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return &log }), log.String())
	require.NoError(t, c.Serving(t.Context()), log.String())

	require.NoError(t, c.Node("n1").Kill(t.Context()))
	require.Equal(t, "n1", <-exits)
	require.NoError(t, c.Node("n1").Start(t.Context()))
	<-c.Node("n1").Exited()
	require.Contains(t, log.String(), "never")
}
