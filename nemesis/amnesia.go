package nemesis

import (
	"context"
	"fmt"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// amnesia kills nodes and wipes their disks. They return with the same identity but without their votes and
// acknowledged entries. No consensus protocol survives this on too many nodes (Ongaro's thesis 11.7.3: a server that
// loses its disk must not rejoin under its old identity).
var amnesia = nodeFamily("amnesia", Family{
	About:     "kill nodes and restart them with empty disks, as the same members; expected to break safety",
	Selectors: anyNodes,
	Unsafe:    true,
	Deeds: fault.ActionKinds{"amnesia": nodeAction(fault.ActionKind{
		About: "kill nodes and wipe their disks",
		Needs: []capability.Name{capability.NodeKill, capability.NodeWipe},
	}, func(nodes []string, _ noSettings) (history.Impact, error) {
		return history.Impact{Down: nodes, Disk: nodes}, nil
	}, wipe)},
}, nil)

func wipe(ctx context.Context, in *fault.Injection, nodes []string, _ noSettings) (err error) {
	if err := in.Hold(ctx, killed, nodes...); err != nil {
		return err
	}
	wiped := make(map[string]int64)
	for _, n := range nodes {
		w, ok := in.Node(n).(node.Wiper)
		if !ok {
			return unsupported("wipe disks")
		}
		if wiped[n], err = w.Wipe(ctx); err != nil {
			return err
		}
		if wiped[n] == 0 {
			return fmt.Errorf("there was nothing on the disk of %s", n)
		}
	}
	in.Saw("wiped_bytes", wiped)
	return nil
}
