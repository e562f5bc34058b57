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

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

var damages = []string{string(node.BitFlipped), string(node.PageZeroed), string(node.Truncated)}

// bitrot corrupts stored files. A server that detects the damage refuses to start, and gets its files back as if from a
// backup. One that does not may have lost a vote or acknowledged entries, which few protocols can recover from
// (Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018).
var bitrot = nodeFamily("bitrot", Family{
	About:     "kill nodes and corrupt a stored file: flip a bit, zero a page, or truncate it; expected to break safety",
	Variants:  damages,
	Selectors: atMostMinority,
	Unsafe:    true,
	Deeds: fault.ActionKinds{"damage-files": nodeAction(fault.ActionKind{
		About: "kill nodes and corrupt one file of each",
		Needs: []capability.Name{capability.NodeKill, capability.NodeRot},
	}, func(nodes []string, s damageSettings) (impact history.Impact, err error) {
		if !slices.Contains(damages, string(s.How)) {
			return impact, fmt.Errorf("unknown damage %q; choose from %s", s.How, strings.Join(damages, ", "))
		}
		return history.Impact{Down: nodes, Disk: nodes}, nil
	}, damageFiles)},
}, func(r *rand.Rand, variant string) any {
	return damageSettings{How: node.Damage(variant), Seed: uint64(r.Uint32())}
})

func damageFiles(ctx context.Context, in *fault.Injection, nodes []string, s damageSettings) error {
	var mu sync.Mutex
	seen := make(map[string]string)
	if err := in.Hold(ctx, rotten(func(n string, files node.Corruptible) error {
		what, err := files.Damage(s.How, rand.New(rand.NewPCG(s.Seed, uint64(slices.Index(nodes, n)))))
		mu.Lock()
		defer mu.Unlock()
		seen[n] = what
		return err
	}), nodes...); err != nil {
		return err
	}
	in.Saw("damage", seen)
	return nil
}

type damageSettings struct {
	// How is "flip", "zero" or "truncate".
	How node.Damage `json:"how"`
	// Seed chooses the file and the position in it.
	Seed uint64 `json:"draw"`
}

// findsDamage is how long a restarted server has to detect the damage and exit.
const findsDamage = 3 * time.Second

// rotten is the state of a killed node with a corrupted file.
func rotten(damage func(node string, files node.Corruptible) error) node.State {
	rotting := func(n node.Node) (node.Corruptible, error) {
		r, ok := n.(node.Corruptible)
		if !ok {
			return nil, unsupported("corrupt files")
		}
		return r, nil
	}
	return node.State{
		Name: "rotten", Ends: true, Repairs: true,
		Enter: func(ctx context.Context, n node.Node) error {
			files, err := rotting(n)
			if err := errors.Join(err, n.Kill(ctx)); err != nil {
				return err
			}
			return damage(n.Name(), files)
		},
		Leave: func(ctx context.Context, n node.Node) error {
			files, err := rotting(n)
			if err := errors.Join(err, n.Start(ctx)); err != nil {
				return err
			}
			select {
			case <-n.Exited(): // it detected the damage
				return errors.Join(files.Restore(), n.Start(ctx))
			case <-time.After(findsDamage):
			case <-ctx.Done():
			}
			return files.Accept()
		},
	}
}
