package revision

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExport(t *testing.T) {
	top := t.TempDir()
	shell := func(script string) string {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir, cmd.Env = top, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + top}
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	shell(`git init -q; mkdir 'a b'; echo old >'a b/f'; echo top >g; echo 'g export-ignore' >.gitattributes
		git add .; git -c user.name=t -c user.email=t@example.com commit -qm first
		echo staged >'a b/f'; git add .; echo new >'a b/f'`)
	shell(`mkdir -p .git/hooks; cd .git/hooks; printf '#!/bin/sh\ntouch "$0.ran"\n' | tee monitor >post-index-change
		chmod +x monitor post-index-change; git config core.fsmonitor "$PWD/monitor"`)
	const state = "find . -type f -exec cksum {} + | sort"
	before := shell(state)

	dir, err := Export(t.Context(), filepath.Join(top, "a b"), "HEAD", t.TempDir())
	require.NoError(t, err)
	text, err := os.ReadFile(filepath.Join(dir, "f"))
	require.NoError(t, err)
	require.Equal(t, "old\n", string(text))
	require.FileExists(t, filepath.Join(dir, "..", "g"))
	require.Equal(t, before, shell(state))

	for _, wrong := range []string{"HEAD^", "--all"} {
		_, err = Export(t.Context(), top, wrong, t.TempDir())
		require.ErrorContains(t, err, "has no revision")
	}
}
