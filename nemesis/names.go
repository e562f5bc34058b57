package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
)

// lostNames is a power failure that also undoes unsynced creations, renames and removals of files. POSIX requires a
// sync of the directory to make those durable, but ext4, XFS and btrfs all keep the name of a synced file, and servers
// rely on that (Pillai et al., "All File Systems Are Not Created Equal", OSDI 2014). The family is therefore unsafe.
var lostNames = nodeFamily("lost-names", Family{
	About:     "simulate a power failure that also drops unsynced directory entries; expected to break safety",
	Selectors: anyNodes,
	Unsafe:    true,
	Deeds: fault.ActionKinds{"lose-names": nodeAction(fault.ActionKind{
		About: "kill nodes and drop their unsynced writes and directory entries",
		Needs: []capability.Name{capability.NodeKill, capability.NodeDisk, capability.NodeFileNames},
	}, down, loseNames)},
}, func(*rand.Rand, string) any { return noSettings{} })

func loseNames(ctx context.Context, in *fault.Injection, nodes []string, _ noSettings) (err error) {
	if err := losePower(ctx, in, nodes, outageSettings{}); err != nil {
		return err
	}
	lost := make(map[string]int)
	for _, n := range nodes {
		if lost[n], err = in.Node(n).(node.FaultyDisk).LoseNames(); err != nil { // losePower has checked the type
			return fmt.Errorf("drop the directory entries of %s: %w", n, err)
		}
	}
	in.Saw("names_lost", lost)
	return nil
}

// loseMetadata undoes the changes of directories that a real file system can lose, and records the first few paths.
func loseMetadata(in *fault.Injection, nodes []string, s powerSettings) error {
	const maxPaths = 32 // a known bug is identified by a path, which must not be cut off
	counts := map[string]int{}
	named := map[string][]string{}
	for i, n := range nodes {
		disk, ok := in.Node(n).(node.MetadataLoser)
		if !ok { // a user's fleet, whose own disk decides what a power failure loses
			return nil
		}
		seed := s.Torn * uint64(i+1) // 0 for all nodes, or for none
		paths, err := disk.LoseMetadata(seed, s.Keep)
		switch {
		case errors.Is(err, capability.ErrUnsupported):
			in.CameTo("a power failure that kept all names, like power:lost or power:torn: " + err.Error())
		case err != nil:
			return fmt.Errorf("drop the directory entries of %s: %w", n, err)
		case len(paths) > 0:
			named[n] = paths[:min(len(paths), maxPaths)]
		}
		counts[n] = len(paths)
	}
	in.Saw("names_lost", counts)
	if len(named) > 0 {
		in.Saw("paths_lost", named)
	}
	return nil
}
