package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/sunder-dev/sunder/harness/failpoint"
)

// A blockChooser chooses where to stall. It adds what the members of its run have passed to the counts of earlier runs.
type blockChooser struct {
	earlier map[string]uint64
	changed map[string][]int

	mu       sync.Mutex
	programs map[string]*programBlocks // by ID; members may run different versions
	latest   string
}

// programBlocks is what a run knows of the blocks of one program.
type programBlocks struct {
	id      string
	blocks  []failpoint.Block
	earlier []uint64
	weights []float64
	byNode  map[string][]uint32
	// untried has the changed blocks at which the run has not stalled yet.
	untried []int
}

// read takes the counters of a node, and returns its program.
func (c *blockChooser) read(ctx context.Context, name string, n stallable) (*programBlocks, error) {
	c.mu.Lock()
	known := c.latest
	c.mu.Unlock()
	profile, err := n.Profile(ctx, known)
	if err != nil {
		return nil, err
	}
	var points []failpoint.Point
	if profile.Program != known {
		if points, err = awaitFailpoints(ctx, n); err != nil {
			return nil, err
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.programs[profile.Program]
	if p == nil {
		if p, err = c.newProgram(profile, points); err != nil {
			return nil, err
		}
		c.programs[p.id] = p
	}
	c.latest = p.id
	if len(profile.Passes) == len(p.blocks) {
		p.byNode[name] = profile.Passes
	}
	return p, nil
}

// marginalWeight is that of the blocks in a package without failpoints. Failpoints mark the core of a server, and a
// large one has far more code around it, such as its commands and its metrics.
const marginalWeight = 0.1

func (c *blockChooser) newProgram(profile failpoint.Profile, points []failpoint.Point) (*programBlocks, error) {
	blocks, err := profile.Blocks()
	if err != nil {
		return nil, err
	}
	core := map[string]bool{}
	for _, point := range points {
		core[path.Dir(point.Source)] = true
	}

	p := &programBlocks{id: profile.Program, blocks: blocks, byNode: map[string][]uint32{}}
	for i, b := range blocks {
		p.earlier = append(p.earlier, c.earlier[b.Name()])
		p.weights = append(p.weights, marginalWeight)
		if core[path.Dir(b.File)] {
			p.weights[i] = 1
		}
		if slices.ContainsFunc(c.changed[b.File], func(line int) bool { return b.Line <= line && line <= b.EndLine }) {
			p.untried = append(p.untried, i)
		}
	}
	return p, nil
}

// repeatWeight lowers the weights of a function's blocks with each stall in it. A loop that only this run's settings
// turn on is rare in the ledger, and would otherwise get most of the run's stalls.
const repeatWeight = 0.25

// noteStall records that a goroutine was held at a block.
func (p *programBlocks) noteStall(block int) {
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
	// mostChance leaves the later blocks of a rare procedure a chance, because the first chosen block masks them.
	mostChance = 1.0 / 8
)

// choose returns the blocks of a trap, as in [failpoint.Trap].
func (c *blockChooser) choose(p *programBlocks, s stallSettings) ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	chosen := make([]byte, (len(p.blocks)+7)/8)
	if s.Block != "" {
		i := slices.IndexFunc(p.blocks, func(b failpoint.Block) bool {
			return strings.HasPrefix(s.Block, b.Function) && b.Name() == s.Block
		})
		if i < 0 {
			return nil, fmt.Errorf("%q: %w", s.Block, errNoStatement)
		}
		chosen[i/8] |= 1 << (i % 8)
		return chosen, nil
	}

	chances := p.chances(s.Density)
	r := rand.New(rand.NewPCG(s.Draw, 0))
	for i, chance := range chances {
		if r.Float64() < chance && (s.Outside == "" || !strings.HasPrefix(p.blocks[i].Function, s.Outside+".")) {
			chosen[i/8] |= 1 << (i % 8)
		}
	}
	return chosen, nil
}

// chances returns the chance of each block to be in a trap. It is inverse to how often the block is passed, so each
// block that only some processes pass gets the same share of the stalls. One that each process passes several times
// gets less, because timers and clients run most of that code, without any fault.
func (p *programBlocks) chances(density float64) []float64 {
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
			chances[i] = p.weights[i] * min(density/mean/max(mean, 1), mostChance)
		}
	}
	for _, i := range p.untried {
		chances[i] = 1
	}
	return chances
}
