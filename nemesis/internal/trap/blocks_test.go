package trap

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/node"
)

// counted is a node that has these passes of five blocks, of which the last is in a Raft library without failpoints.
type counted struct {
	node.Node
	passes []uint32
}

func passing(passes ...uint32) counted { return counted{passes: passes} }

func (counted) Name() string { return "n1" }

func (c counted) Profile(context.Context, string) (failpoint.Profile, error) {
	var blocks []failpoint.Block
	for i, function := range []string{"kv.put", "kv.elect", "kv.restore", "kv.repair", "raft.step"} {
		blocks = append(blocks, failpoint.Block{Function: function, File: "core/kv.go", ID: "1", Line: 10 * i, EndLine: 10*i + 5})
	}
	blocks[4].File = "raft/raft.go"
	return failpoint.Profile{Program: "p", Table: failpoint.Table(blocks), Passes: c.passes}, nil
}

func (counted) Failpoints(context.Context) ([]failpoint.Point, error) {
	return []failpoint.Point{{Source: "core/lock.go:1"}}, nil
}

func (counted) SetTrap(context.Context, failpoint.Trap) (func() (string, error), error) {
	panic("no test sets one")
}

// timesChosen returns how often each block is in 4,000 traps.
func timesChosen(t *testing.T, c *Chooser, n counted, s StallSettings) (times [5]int) {
	program, err := c.readProgram(t.Context(), n)
	require.NoError(t, err)
	for s.Seed = range uint64(4000) {
		chosen, err := c.forStall(program, s)
		require.NoError(t, err)
		for i := range times {
			times[i] += int(chosen.Blocks[0] >> i & 1)
		}
	}
	return times
}

func TestRarerBlocksAreChosenMoreOften(t *testing.T) {
	earlier := map[string]uint64{
		"kv.put~block.1": 99 * failpoint.MaxPasses, "kv.elect~block.1": 400, "kv.restore~block.1": 40,
	}
	times := timesChosen(t, NewChooser(Guide{Passes: earlier}), passing(255, 0, 0, 0, 0), StallSettings{Density: 0.04})
	require.Zero(t, times[0], "it is busy")
	require.InDelta(t, 10, times[1], 8)
	require.InDelta(t, 400, times[2], 60)
	require.InDelta(t, 4000*maxChance, times[3], 60, "no run has passed it")
	require.InDelta(t, 4000*maxChance*marginalWeight, times[4], 20)

	times = timesChosen(t, NewChooser(Guide{Passes: earlier}), passing(255, 0, 0, 255, 0), StallSettings{Density: 0.04})
	require.Zero(t, times[3], "it is new to the ledger, but busy in this run")
}

func TestChangedBlocksComeFirst(t *testing.T) {
	c := NewChooser(Guide{Changed: map[string][]int{"core/kv.go": {3, 17}, "raft/raft.go": {21, 41}}})
	times := timesChosen(t, c, passing(255, 255, 255, 255, 255), StallSettings{Density: 0.01, Outside: "raft"})
	require.Equal(t, [5]int{4000}, times)
}

func TestANamedBlockIsTheOnlyOne(t *testing.T) {
	c := NewChooser(Guide{})
	require.Equal(t, [5]int{4000}, timesChosen(t, c, passing(255, 0, 0, 0, 0), StallSettings{Block: "kv.put~block.1"}))

	_, err := c.forStall(c.programs["p"], StallSettings{Block: "kv.put~block.2", Density: 1})
	require.ErrorIs(t, err, errNoStatement, "a stall elsewhere would make a live bug look fixed")
}

func TestAStallMakesItsFunctionLessLikely(t *testing.T) {
	c := NewChooser(Guide{Changed: map[string][]int{"core/kv.go": {12}}})
	program, err := c.readProgram(t.Context(), passing(255, 0, 0, 0, 0))
	require.NoError(t, err)
	require.Equal(t, []float64{1, maxChance}, program.chances(1)[1:3])

	program.noteStall(1)
	require.Equal(t, []float64{maxChance * repeatWeight, maxChance}, program.chances(1)[1:3])
}
