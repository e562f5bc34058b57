//go:build unix

package programs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/clock"
)

func TestChoiceOfGo(t *testing.T) {
	for _, c := range []struct{ installed, setting, needed, override, refusal string }{
		{installed: "go1.26.1", setting: "local", needed: "go1.26.0"},
		{installed: "go1.27.3", setting: "auto", needed: "go1.24"},
		{installed: "go1.22.2", setting: "auto", needed: "go1.24.0", override: clock.KnownGo},
		{installed: "go1.24.0", setting: "go1.24.0", needed: "go1.26.0", override: clock.KnownGo},
		{installed: "go1.24.0", setting: "path", needed: "go1.26.0", override: clock.KnownGo + "+path"},
		{installed: "go1.26.8", setting: "auto", needed: "go1.99", override: "go1.99.0"},
		{installed: "go1.26.8", setting: "auto", needed: "go1.99.2", override: "go1.99.2"},
		{installed: "go1.24.0", setting: "local", needed: "go1.26.0", refusal: "it needs go1.26.0 or later, but the go command on PATH is go1.24.0, and GOTOOLCHAIN=local forbids"},
		{installed: "go1.19.8", needed: "go1.24.0", refusal: "go1.19.8, which cannot run other versions; install " + clock.KnownGo},
	} {
		choice := goChoice{installed: c.installed, chosen: c.installed, setting: c.setting}
		err := choice.require(c.needed)
		if c.refusal != "" {
			require.ErrorContains(t, err, c.refusal)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, c.override, choice.override(), "%+v", c)
	}
	require.Equal(t, "go1.27", releaseOf("devel go1.27-a1b2c3 Mon"))
	require.Equal(t, "go1.26rc1", releaseOf("go1.26rc1 X:boringcrypto"))
	require.Equal(t, "go1.26.2", neededGo(errors.New("a requires go >= 1.25 (running go 1.24)\nb requires go >= 1.26.2 (running")))
}

// otherGo puts a go command first on the PATH that claims to be a version, and runs the given shell commands for the
// subcommands that they match. Asked for the known version, it is the installed Go, as if it had been downloaded.
func otherGo(t *testing.T, version, cases string) {
	installed := installedRoot(t)
	aProxy(t)
	bin := t.TempDir()
	script := fmt.Sprintf(`#!/bin/sh
case "$GOTOOLCHAIN $*" in
%s*) export GOROOT=%q ;;
*GOVERSION*) echo "{\"GOVERSION\": \"%s\", \"GOTOOLCHAIN\": \"$GOTOOLCHAIN\"}"; exit ;;
%s
esac
GOTOOLCHAIN=local exec %q "$@"
`, clock.KnownGo, asDownloaded(t, installed), version, cases, filepath.Join(installed, "bin", "go"))
	require.NoError(t, os.WriteFile(filepath.Join(bin, "go"), []byte(script), 0o755))
	t.Setenv("PATH", bin)
}
