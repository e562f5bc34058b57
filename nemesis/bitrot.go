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

var damages = []string{string(harness.BitFlipped), string(harness.PageZeroed), string(harness.Truncated)}

// bitrot corrupts stored files. A server that detects the damage refuses to start, and gets its files back as if from a
// backup. One that does not may have lost a vote or acknowledged entries, which few protocols can recover from
// (Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018).
var bitrot = nodeFamily("bitrot", Family{
	About:  "kill nodes and corrupt a stored file: flip a bit, zero a page, or truncate it; expected to break safety",
	Shapes: damages,
	Aims:   atMostMinority,
	Unsafe: true,
	Deeds: harness.Deeds{"damage-files": nodeAction(harness.DeedKind{
		About: "kill nodes and corrupt one file of each",
		Needs: []harness.Capability{harness.NodeKill, harness.NodeRot},
	}, func(nodes []string, s damageSettings) (impact history.Takes, err error) {
		if !slices.Contains(damages, string(s.How)) {
			return impact, fmt.Errorf("unknown damage %q; choose from %s", s.How, strings.Join(damages, ", "))
		}
		return history.Takes{Down: nodes, Disk: nodes}, nil
	}, damageFiles)},
}, func(r *rand.Rand, variant string) any {
	return damageSettings{How: harness.Damage(variant), Draw: uint64(r.Uint32())}
})

func damageFiles(ctx context.Context, in *harness.Injection, nodes []string, s damageSettings) error {
	var mu sync.Mutex
	seen := make(map[string]string)
	if err := in.Hold(ctx, rotten(func(n string, files harness.Rotting) error {
		what, err := files.Damage(s.How, rand.New(rand.NewPCG(s.Draw, uint64(slices.Index(nodes, n)))))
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
	How harness.Damage `json:"how"`
	// Draw seeds the choice of the file and of the position in it.
	Draw uint64 `json:"draw"`
}

// findsDamage is how long a restarted server has to detect the damage and exit.
const findsDamage = 3 * time.Second

// rotten is the state of a killed node with a corrupted file.
func rotten(damage func(node string, files harness.Rotting) error) harness.State {
	rotting := func(n harness.Node) (harness.Rotting, error) {
		r, ok := n.(harness.Rotting)
		if !ok {
			return nil, unsupported("corrupt files")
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
			case <-n.Exited(): // it detected the damage
				return errors.Join(files.Restore(), n.Start(ctx))
			case <-time.After(findsDamage):
			case <-ctx.Done():
			}
			return files.Accept()
		},
	}
}
