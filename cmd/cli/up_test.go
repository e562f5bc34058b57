package cli

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// ran runs a command line in a separate process, with typed as its standard input.
func ran(t testing.TB, typed string, args ...string) (code int, text string) {
	cmd := exec.Command(os.Args[0], args...)
	var out bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(typed), &out, &out
	err := cmd.Run()
	if err != nil {
		require.ErrorAs(t, err, new(*exec.ExitError), out.String())
	}
	return cmd.ProcessState.ExitCode(), out.String()
}

func TestWhereGoRunBuilds(t *testing.T) {
	require.True(t, goRunPath.MatchString("/tmp/go-build1234/b001/exe/sunder"))
	require.False(t, goRunPath.MatchString("/home/me/go/bin/sunder"))
}
