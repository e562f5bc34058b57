package nemesis

import (
	"context"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/node"
)

// dying is a node whose first process ends after it has accepted a trap. The next one reaches its third block.
type dying struct {
	node.Node
	counted
	traps int
}

func (*dying) Name() string { return "n1" }

func (d *dying) SetTrap(context.Context, failpoint.Trap) (func() (string, error), error) {
	d.traps++
	if d.traps == 1 {
		return func() (string, error) { return "", io.ErrUnexpectedEOF }, nil
	}
	return func() (string, error) { return "2", nil }, nil
}

func TestOnlyANamedStallWaitsForTheNextProcess(t *testing.T) {
	catch := func(s stallSettings) (failpoint.Block, error) {
		c := &blockChooser{programs: map[string]*programBlocks{}}
		return c.catch(t.Context(), &dying{counted: make(counted, 5)}, s)
	}
	block, err := catch(stallSettings{Block: failpoint.Block{Function: "kv.restore", ID: "1"}.Name()})
	require.NoError(t, err)
	require.Equal(t, "kv.restore", block.Function)

	_, err = catch(stallSettings{Density: 1})
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
}
