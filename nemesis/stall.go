package nemesis

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
)

// stallWait is how long a stall waits for a goroutine to reach one of its blocks.
const stallWait = 3 * time.Second

// StallAtRare returns families with which the scheduler "search" stalls goroutines at the blocks that earlier runs have
// seldom passed. Passes has their counts by [failpoint.Block.Name]. Changed has lines by [failpoint.Block].File, and
// their blocks are stalled first.
func (all Families) StallAtRare(passes map[string]uint64, changed map[string][]int) Families {
	family, ok := all["freeze"]
	if !ok {
		return all
	}
	family.Deeds = maps.Clone(family.Deeds)
	family.Deeds[scheduler.StallAction] = newStall(passes, changed)
	all = maps.Clone(all)
	all["freeze"] = family
	return all
}

// newStall returns the action that holds a goroutine at a block of the server's code, for one run.
func newStall(passes map[string]uint64, changed map[string][]int) fault.ActionKind {
	c := &blockChooser{earlier: passes, changed: changed, programs: map[string]*programBlocks{}}
	return nodeAction(fault.ActionKind{
		About: "hold the next goroutine that enters a named or seldom passed block of the server's code",
		Needs: []capability.Name{capability.NodeFailpoint},
		Asks:  []capability.Name{capability.Failpoints},
		Waits: true,
	}, func(nodes []string, s stallSettings) (history.Impact, error) {
		switch {
		case len(nodes) > 1:
			return history.Impact{}, errors.New("the action holds one goroutine of one node")
		case s.Block == "" && s.Density <= 0:
			return history.Impact{}, errors.New(`the action needs "block", or a "density" above 0`)
		}
		return history.Impact{Frozen: nodes}, nil
	}, c.stall)
}

type stallSettings struct {
	// Block names the block. Without it, the seed Draw chooses many, each with a chance of Density divided by the mean
	// number of times that a process passes it.
	Block   string  `json:"block,omitempty"`
	Draw    uint64  `json:"draw,omitempty"`
	Density float64 `json:"density,omitempty"`
	// Outside names a package in which no block is chosen.
	Outside string `json:"outside,omitempty"`
	// Waited is how long a recorded run waited for the goroutine. A reproducer begins to wait earlier by up to as much.
	Waited fault.Duration `json:"waited,omitempty"`
	// Prefer is set for all actions of the family, and has no meaning for this one.
	Prefer preferred `json:"prefer,omitempty"`
}

func (c *blockChooser) stall(ctx context.Context, in *fault.Injection, nodes []string, s stallSettings) error {
	holding, release := context.WithCancel(context.WithoutCancel(ctx)) // a trap lasts as long as its context
	in.OnHeal(func(context.Context) error {
		release()
		return nil
	})
	catching, cancel := context.WithTimeout(ctx, stallWait)
	defer cancel()
	keep := context.AfterFunc(catching, release)

	began := time.Now()
	block, err := c.catch(holding, in.Node(nodes[0]), s)
	if err == nil && !keep() {
		err = failpoint.ErrNotReached
	}
	if err != nil {
		in.DidNot("did_not_stand", err.Error())
		return err
	}
	limitHold(holding, in, release)

	in.Saw("held_at", map[string][]string{nodes[0]: {block.Name()}})
	in.Saw("failpoint_sources", map[string]map[string]string{nodes[0]: {block.Name(): block.Source()}})
	if s.Block == "" {
		name, _ := json.Marshal(block.Name()) // strings and durations always marshal
		waited, _ := json.Marshal(fault.Duration(time.Since(began).Round(time.Millisecond)))
		in.Pin("block", name)
		in.Pin("waited", waited)
	}
	return nil
}

// limitHold releases a goroutine after [scheduler.LongestHold], unless holding has ended by then.
func limitHold(holding context.Context, in *fault.Injection, release func()) {
	timer := time.AfterFunc(scheduler.LongestHold, func() {
		release()
		in.Ended()
	})
	context.AfterFunc(holding, func() { timer.Stop() })
}

// A stallable node has counters and traps.
type stallable interface {
	node.BlockCounter
	node.FailpointSetter
}

// catch holds a goroutine until ctx ends, and returns its block.
func (c *blockChooser) catch(ctx context.Context, n node.Node, s stallSettings) (b failpoint.Block, err error) {
	setter, ok := n.(stallable)
	if !ok {
		return b, unsupported("stall nodes at blocks")
	}
	program, err := c.read(ctx, n.Name(), setter)
	if err != nil {
		return b, err
	}
	trap := failpoint.Trap{Program: program.id, Hold: true}
	if trap.Blocks, err = c.choose(program, s); err != nil {
		return b, err
	}

	// A named block may be in the start of a process, so its trap outlasts one that is down or dying. Random ones are
	// meant for the process that runs now.
	const retryInterval = 5 * time.Millisecond
	number, err := trapOnce(ctx, setter, trap)
	for err != nil && s.Block != "" && wait.Sleep(ctx, retryInterval) {
		number, err = trapOnce(ctx, setter, trap)
	}
	if err != nil {
		return b, err
	}
	i, err := strconv.Atoi(number)
	if err != nil || i < 0 || i >= len(program.blocks) {
		return b, fmt.Errorf("the server has no block %q", number)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	program.noteStall(i)
	return program.blocks[i], nil
}

// trapOnce sets a trap in the current process of a node, and returns the name of the place where it caught a goroutine.
func trapOnce(ctx context.Context, n node.FailpointSetter, trap failpoint.Trap) (string, error) {
	awaitHit, err := n.SetTrap(ctx, trap)
	if err != nil {
		return "", err
	}
	return awaitHit()
}
