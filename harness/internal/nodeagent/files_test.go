package nodeagent

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// countingTree counts the bytes that are written to it.
type countingTree struct {
	tree
	bytes int
}

func (c *countingTree) write(chunk Chunk) error {
	c.bytes += len(chunk.Data)
	return nil
}

func TestSparseFilesAreCopiedWithoutTheirHoles(t *testing.T) {
	n, from, to := newShellNode(t), t.TempDir(), t.TempDir()
	n.run(node.Spec{}, "true")
	require.NoError(t, os.MkdirAll(from+"/wal/unused", 0o700))
	f, err := os.Create(from + "/wal/sparse")
	require.NoError(t, err)
	for _, at := range []int64{3*chunkSize - 2, 9 * chunkSize} {
		_, err := f.WriteAt([]byte("data"), at)
		require.NoError(t, err)
	}
	require.NoError(t, errors.Join(
		f.Truncate(16*chunkSize+1), f.Close(), os.WriteFile(from+"/empty", nil, 0o600),
		os.WriteFile(from+"/zeros", make([]byte, 4*chunkSize), 0o600),
		os.WriteFile(from+"/dense", bytes.Repeat([]byte("abc"), chunkSize/2), 0o400), os.WriteFile(to+"/stale", nil, 0o600),
	))

	require.NoError(t, n.Upload(t.Context(), from))
	require.NoError(t, n.Download(t.Context(), to))
	for _, name := range []string{"/wal/sparse", "/empty", "/zeros", "/dense"} {
		want, err := os.ReadFile(from + name)
		require.NoError(t, err)
		got, err := os.ReadFile(to + name)
		require.NoError(t, err)
		require.True(t, bytes.Equal(want, got), name)
	}
	require.DirExists(t, to+"/wal/unused")
	require.NoFileExists(t, to+"/stale")
	var sent countingTree
	require.NoError(t, copyTree(&sent, remoteTree{t.Context(), n.next}))
	require.Less(t, sent.bytes, 5*chunkSize)
}

func TestNothingLeadsOutOfTheDataDirectory(t *testing.T) {
	n, copied := newShellNode(t), filepath.Join(t.TempDir(), "copy")
	outside := filepath.Join(filepath.Dir(n.dir), "outside")
	require.NoError(t, os.WriteFile(outside, []byte("kept"), 0o600))
	n.run(node.Spec{}, "ln -s ../outside link; ln -s .. up; mkfifo pipe")
	remote := remoteTree{t.Context(), n.next}
	for _, name := range []string{"../outside", outside, "link", "up/outside"} {
		c := Chunk{Name: name, Size: 4, Data: []byte("lost")}
		_, err := remote.read(c)
		require.Error(t, err, name)
		require.Error(t, remote.write(c), name)
		if name != outside { // the names of a specification are always relative
			require.ErrorContains(t, n.start(node.Spec{Files: map[string]string{name: "lost"}}, "true"), "data directory")
		}
	}
	for _, dir := range []string{"/..", "/up"} {
		require.ErrorContains(t, n.start(node.Spec{DataDir: n.dir + dir}, "true"), "data directory")
	}
	require.NoError(t, n.Download(t.Context(), copied))
	require.NoError(t, os.Remove(copied), "links and pipes are not copied")
	_, err := n.Damage(node.PageZeroed, rand.New(rand.NewPCG(1, 1)))
	require.ErrorContains(t, err, "stored nothing")
	_, err = n.Wipe(t.Context())
	require.NoError(t, err)
	kept, err := os.ReadFile(outside)
	require.NoError(t, err)
	require.Equal(t, "kept", string(kept))
}

func TestALimitedDownloadLeavesOutTheLargestFiles(t *testing.T) {
	n, to := newShellNode(t), t.TempDir()
	n.run(node.Spec{}, "mkdir wal; printf 123456 >big; printf 1234 >wal/log; printf 1 >vote")

	omitted, err := n.DownloadUpTo(t.Context(), to, 7)
	require.NoError(t, err)
	require.Len(t, omitted, 1)
	require.Equal(t, "big", omitted[0].Name)
	require.NoFileExists(t, to+"/big")
	require.FileExists(t, to+"/wal/log")
	require.FileExists(t, to+"/vote")
}
