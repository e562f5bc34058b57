package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// amnesia kills nodes and wipes their disks. They come back as the members that they were, but have forgotten their
// votes and what they have acknowledged. No consensus survives this on too many nodes (Ongaro's thesis, 11.7.3: a
// server that loses its disk must not come back under its name), so the fault is used only if it is named explicitly.
var amnesia = Family{
	About:  "kill nodes and restart them with empty disks, as the same members; expected to break safety",
	Aims:   aims,
	Unsafe: true,
	Deeds: harness.Deeds{"amnesia": {
		About: "kill nodes and wipe their disks",
		Needs: []harness.Capability{harness.NodeKill, harness.NodeWipe},
		Takes: func(d harness.Deed) (history.Takes, error) {
			_, err := onNodes[struct{}](d)
			return history.Takes{Down: d.Nodes, Disk: d.Nodes}, err
		},
		Do: func(ctx context.Context, in *harness.Injection, d harness.Deed) error {
			if err := in.Hold(ctx, killed, d.Nodes...); err != nil {
				return err
			}
			wiped := make(map[string]int64)
			for _, n := range d.Nodes {
				w, ok := in.Node(n).(harness.Wiper)
				if !ok {
					return fmt.Errorf("the disk of a node of this fleet cannot be wiped: %w", harness.ErrUnsupported)
				}
				bytes, err := w.Wipe(ctx)
				if err != nil {
					return err
				}
				if wiped[n] = bytes; bytes == 0 {
					return fmt.Errorf("there was nothing on the disk of %s", n)
				}
			}
			in.Saw("wiped_bytes", wiped)
			return nil
		},
	}},
	New: func(_, aim string) harness.Nemesis {
		return aimFunc(func(r *rand.Rand, v harness.View) *harness.Fault {
			aim := draw(r, aim, aims)
			return hitNodes("amnesia", aim, up(v, targets(r, v, aim)))
		})
	},
}
