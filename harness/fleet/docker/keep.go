package docker

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// keptBytes limits the size of the files that are kept of each node, and keepTimeout the time to copy all.
	keptBytes   = 512 << 20
	keepTimeout = 30 * time.Second
	// keptIndex is the file that states the limit, and lists what is missing.
	keptIndex = "README.txt"
)

// KeepData makes Close copy up to 512 MiB of each node's data to a directory below dir, before it removes the volumes.
func (f *Fleet) KeepData(dir string) { f.keepIn = dir }

// keep copies the data of stopped nodes. A failure must not change the result of the run, so it is only reported.
func (f *Fleet) keep(nodes []*dockerNode) {
	if f.keepIn == "" || len(nodes) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), keepTimeout)
	defer cancel()

	missing := make([][]string, len(nodes))
	var copying sync.WaitGroup
	for i, n := range nodes {
		copying.Go(func() { missing[i] = n.keep(ctx, f.keepIn) })
	}
	copying.Wait()

	lines := slices.Concat(missing...)
	slices.Sort(lines)
	if len(lines) == 0 {
		lines = []string{"No file was left out."}
	}
	text := fmt.Sprintf("The nodes' regular files at the end of the run, up to %d MiB for each node.\n%s\n",
		keptBytes>>20, strings.Join(lines, "\n"))
	if err := os.WriteFile(filepath.Join(f.keepIn, keptIndex), []byte(text), 0o644); err != nil {
		slog.Warn("the nodes' data may be incomplete", "err", err)
	}
}

// keep copies the node's data to its directory below dir, and returns a line for everything that is missing there.
func (n *dockerNode) keep(ctx context.Context, dir string) (missing []string) {
	name := n.pod.name
	omitted, err := n.DownloadUpTo(ctx, filepath.Join(dir, name), keptBytes)
	for _, e := range omitted {
		missing = append(missing, fmt.Sprintf("%s: left out %q (%d bytes)", name, e.Name, e.Size))
	}
	if err != nil {
		missing = append(missing, fmt.Sprintf("%s: the copy is incomplete: %q", name, err))
	}
	return missing
}
