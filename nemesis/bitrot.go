package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// The shapes are what becomes of a file.
var damages = []string{string(harness.BitFlipped), string(harness.PageZeroed), string(harness.Truncated)}

// bitrot damages what nodes have stored. A server that finds the damage refuses to start, and gets its files back, as
// from a backup. One that does not find it goes on with what is left. It may have lost what it acknowledged, or its
// vote, and few protocols can do anything about that (Alagappan and others, "Protocol-Aware Recovery for
// Consensus-Based Storage", FAST 2018). So no nemesis does it that was not asked to.
var bitrot = Family{
	About:  "kill nodes and corrupt a stored file: flip a bit, zero a page, or truncate it; expected to break safety",
	Shapes: damages,
	Aims:   []string{one, leader, minority},
	Unsafe: true,
	Deeds: harness.Deeds{"damage-files": {
		About: "kill nodes and corrupt one file of each",
		Needs: []harness.Capability{harness.NodeKill, harness.NodeRot},
		Takes: func(d harness.Deed) (history.Takes, error) {
			s, err := onNodes[damageSettings](d)
			if err == nil && !slices.Contains(damages, string(s.How)) {
				err = fmt.Errorf("files are not damaged by %q; known are %s", s.How, strings.Join(damages, ", "))
			}
			return history.Takes{Down: d.Nodes, Disk: d.Nodes}, err
		},
		Do: func(ctx context.Context, in *harness.Injection, d harness.Deed) error {
			s, err := harness.Settings[damageSettings](d)
			if err != nil {
				return err
			}
			var mu sync.Mutex
			seen := make(map[string]string)
			if err := in.Hold(ctx, rotten(func(n string, files harness.Rotting) error {
				what, err := files.Damage(s.How, rand.New(rand.NewPCG(s.Draw, uint64(slices.Index(d.Nodes, n)))))
				mu.Lock()
				defer mu.Unlock()
				seen[n] = what
				return err
			}), d.Nodes...); err != nil {
				return err
			}
			in.Saw("damage", seen)
			return nil
		},
	}},
	New: func(shape, aim string) harness.Nemesis {
		return aimFunc(func(r *rand.Rand, v harness.View) *harness.Fault {
			shape, aim := draw(r, shape, damages), draw(r, aim, []string{one, leader, minority})
			settings := damageSettings{How: harness.Damage(shape), Draw: uint64(r.Uint32())}
			return hitWith("bitrot", shape, aim, up(v, targets(r, v, aim)), "damage-files", settings)
		})
	},
}

type damageSettings struct {
	How harness.Damage `json:"how"`
	// Draw is the seed by which it is drawn which file is damaged, and where.
	Draw uint64 `json:"draw"`
}

// findsDamage is how soon after its start a server ends if it finds that a file is damaged.
const findsDamage = 3 * time.Second

// rotten is the state of nodes that have no process, and a file that was damaged.
func rotten(damage func(node string, files harness.Rotting) error) harness.State {
	rotting := func(n harness.Node) (harness.Rotting, error) {
		r, ok := n.(harness.Rotting)
		if !ok {
			return nil, fmt.Errorf("the files of a node of this fleet cannot be damaged: %w", harness.ErrUnsupported)
		}
		return r, nil
	}
	return harness.State{
		Name: "rotten", Ends: true, Repairs: true,
		Enter: func(ctx context.Context, n harness.Node) error {
			files, err := rotting(n)
			if err := errors.Join(err, n.Kill(ctx)); err != nil {
				return err
			}
			return damage(n.Name(), files)
		},
		Leave: func(ctx context.Context, n harness.Node) error {
			files, err := rotting(n)
			if err := errors.Join(err, n.Start(ctx)); err != nil {
				return err
			}
			select {
			case <-n.Exited(): // it has found it
				return errors.Join(files.Restore(), n.Start(ctx))
			case <-time.After(findsDamage):
			case <-ctx.Done():
			}
			return files.Accept()
		},
	}
}
