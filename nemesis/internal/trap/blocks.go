package trap

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/node"
)

// A blockTrapper is a node that counts the passes through its blocks, and can catch goroutines there.
type blockTrapper interface {
	node.Node
	node.BlockCounter
	node.FailpointSetter
}

// A program is what a run knows of the blocks of one build. Its slices have an element for each block.
type program struct {
	id      string
	blocks  []failpoint.Block
	earlier []uint64 // the passes in earlier runs
	weights []float64
	byNode  map[string][]uint32 // the passes in this run
	// untried has the changed blocks at which the run has not stalled yet.
	untried []int
}

// readProgram takes the counters of a node, and returns its program.
func (c *Chooser) readProgram(ctx context.Context, n blockTrapper) (*program, error) {
	c.mu.Lock()
	known := c.latest
	c.mu.Unlock()
	profile, err := n.Profile(ctx, known)
	if err != nil {
		return nil, err
	}
	var srv server
	if profile.Program != known {
		if srv, err = awaitOpen(ctx, n); err != nil {
			return nil, err
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.programs[profile.Program]
	if p == nil {
		if p, err = c.newProgram(profile, srv.points); err != nil {
			return nil, err
		}
		c.programs[p.id] = p
	}
	c.latest = p.id
	if len(profile.Passes) == len(p.blocks) {
		p.byNode[n.Name()] = profile.Passes
	}
	return p, nil
}

// marginalWeight is the weight of a block in a package without failpoints. Failpoints mark the core of a server,
// and a large server has far more code around it, such as its commands and its metrics.
const marginalWeight = 0.1

func (c *Chooser) newProgram(profile failpoint.Profile, all points) (*program, error) {
	blocks, err := profile.Blocks()
	if err != nil {
		return nil, err
	}
	core := map[string]bool{}
	for _, point := range all {
		core[path.Dir(point.Source)] = true
	}

	p := &program{id: profile.Program, blocks: blocks, byNode: map[string][]uint32{}}
	for i, b := range blocks {
		p.earlier = append(p.earlier, c.guide.Passes[b.Name()])
		p.weights = append(p.weights, marginalWeight)
		if core[path.Dir(b.File)] {
			p.weights[i] = 1
		}
		inBlock := func(line int) bool { return b.Line <= line && line <= b.EndLine }
		if slices.ContainsFunc(c.guide.Changed[b.File], inBlock) {
			p.untried = append(p.untried, i)
		}
	}
	return p, nil
}

// repeatWeight lowers the weights of a function's blocks with each stall in it. A loop that only this run's settings
// turn on is rare in the ledger, and would otherwise get most of the run's stalls.
const repeatWeight = 0.25

// noteStall records that a goroutine was held at a block.
func (p *program) noteStall(block int) {
	p.untried = slices.DeleteFunc(p.untried, func(other int) bool { return other == block })
	for i, b := range p.blocks {
		if b.Function == p.blocks[block].Function {
			p.weights[i] *= repeatWeight
		}
	}
}

const (
	// busyPasses is the mean number of passes of a process above which a block is not rare. Failpoints cover such code.
	busyPasses = 32
	// maxChance leaves the later blocks of a rare procedure a chance, because the first chosen block masks them.
	maxChance = 1.0 / 8
)

// forStall returns the trap of a stall.
func (c *Chooser) forStall(p *program, s StallSettings) (failpoint.Trap, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := failpoint.Trap{Program: p.id, Blocks: make([]byte, (len(p.blocks)+7)/8), Hold: true}
	arm := func(block int) { t.Blocks[block/8] |= 1 << (block % 8) }
	if s.Block != "" {
		i := slices.IndexFunc(p.blocks, func(b failpoint.Block) bool {
			return strings.HasPrefix(s.Block, b.Function) && b.Name() == s.Block
		})
		if i < 0 {
			return t, fmt.Errorf("%q: %w", s.Block, errNoStatement)
		}
		arm(i)
		return t, nil
	}

	r := rand.New(rand.NewPCG(s.Seed, 0))
	for i, chance := range p.chances(s.Density) {
		if r.Float64() < chance && !InPackage(p.blocks[i].Function, s.Outside) {
			arm(i)
		}
	}
	return t, nil
}

// chances returns the chance of each block to be in a trap. It is inverse to how often the block is passed, so each
// block that only some processes pass gets the same share of the stalls. One that each process passes several times
// gets less, because timers and clients run most of that code, without any fault.
func (p *program) chances(density float64) []float64 {
	own := make([]uint64, len(p.blocks))
	for _, counts := range p.byNode {
		for i, n := range counts {
			own[i] += uint64(n)
		}
	}
	// Each process counts its busiest blocks up to the limit.
	ownProcesses := max(1, float64(slices.Max(own))/failpoint.MaxPasses)
	processes := ownProcesses + float64(slices.Max(p.earlier))/failpoint.MaxPasses

	chances := make([]float64, len(own))
	for i := range chances {
		mean := float64(p.earlier[i]+own[i]+1) / processes
		busy := max(mean, float64(own[i])/ownProcesses) > busyPasses // earlier servers may have lacked it
		if !busy {
			chances[i] = p.weights[i] * min(density/mean/max(mean, 1), maxChance)
		}
	}
	for _, i := range p.untried {
		chances[i] = 1
	}
	return chances
}
