//go:build unix && integration

package docker

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/node"
)

// A host program runs in an image that has only its dependencies. sunder comes from a volume.
func TestHostProgramInAnImage(t *testing.T) {
	e := anEngine(t)
	defer e.Close()
	ls, err := exec.LookPath("ls")
	require.NoError(t, err)
	var output strings.Builder
	files, err := e.filesImage(t.Context(), []string{ls}, &output)
	require.NoError(t, err)
	own, err := ownImage()
	require.NoError(t, err)
	f := planned(t, Config{Agent: own, Image: files})
	require.Equal(t, nodeagent.Program+"\n", outputOf(t, f, node.Spec{Command: []string{ls, nodeagent.Program}}))

	output.Reset()
	again, err := e.filesImage(t.Context(), []string{ls}, &output)
	require.NoError(t, err)
	require.Equal(t, files, again)
	require.Empty(t, output.String(), "it is not made twice")

	removed, err := e.cleanImages(t.Context())
	require.NoError(t, err)
	require.NotContains(t, removed, own, "it is of this sunder")
	require.NotContains(t, removed, files)

	_, err = e.filesImage(t.Context(), []string{"/nowhere/program"}, &output)
	require.ErrorContains(t, err, "/nowhere/program")
}
