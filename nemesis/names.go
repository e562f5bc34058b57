package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// lostNames is a power failure after which files may have lost their names, or have former ones again: a server must
// sync the directory, too, after it has created, renamed or removed a file. POSIX promises no more, but common file
// systems do, and servers rely on them (Pillai and others, "All File Systems Are Not Created Equal", OSDI 2014). So no
// nemesis does it that was not asked to.
var lostNames = Family{
	About: "simulate a power failure that also drops unsynced directory entries; " +
		"expected to break safety",
	Aims:   aims,
	Unsafe: true,
	Deeds: harness.Deeds{"lose-names": {
		About: "kill nodes and drop their unsynced writes and directory entries",
		Needs: []harness.Capability{harness.NodeKill, harness.NodeDisk, harness.NodeFileNames},
		Takes: func(d harness.Deed) (history.Takes, error) {
			_, err := onNodes[struct{}](d)
			return history.Takes{Down: d.Nodes}, err
		},
		Do: func(ctx context.Context, in *harness.Injection, d harness.Deed) error {
			if err := in.Hold(ctx, killed, d.Nodes...); err != nil {
				return err
			}
			if err := loseUnsynced(in, d.Nodes, 0); err != nil {
				return err
			}
			lost := make(map[string]int)
			for _, n := range d.Nodes {
				node, ok := in.Node(n).(harness.Disked)
				if !ok {
					return fmt.Errorf("the disk of a node of this fleet cannot fail: %w", harness.ErrUnsupported)
				}
				var err error
				if lost[n], err = node.LoseNames(); err != nil {
					return fmt.Errorf("names on the disk of %s: %w", n, err)
				}
			}
			in.Saw("names_lost", lost)
			return nil
		},
	}},
	New: func(_, aim string) harness.Nemesis {
		return aimFunc(func(r *rand.Rand, v harness.View) *harness.Fault {
			aim := draw(r, aim, aims)
			return hitWith("lost-names", "", aim, up(v, targets(r, v, aim)), "lose-names", struct{}{})
		})
	},
}
