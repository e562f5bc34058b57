package failpoint

import (
	"context"
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestATrapCatchesAtItsBlocksOnly(t *testing.T) {
	process := Serve()
	own := make([]uint8, 12)
	own[9] = MaxPasses
	count := process.CountBlocks("program", "", own, nil)
	client, _ := serve(t, process)

	stale, giveUp := context.WithCancel(t.Context())
	other, err := client.Set(stale, Trap{Program: "another", Blocks: []byte{0xff, 0xff}})
	require.NoError(t, err)
	holding, release := context.WithCancel(t.Context())
	caught, err := client.Set(holding, Trap{Program: "program", Blocks: []byte{0, 1 << 1}, Hold: true})
	require.NoError(t, err)

	count(8) // it would not return if it were caught
	process.mu.Lock()
	require.Less(t, int(own[9]), MaxPasses, "busy code reports its next pass")
	process.mu.Unlock()
	resumed := make(chan struct{})
	go func() {
		defer close(resumed)
		count(9)
	}()
	number, err := caught()
	require.NoError(t, err)
	require.Equal(t, "9", number)
	count(9) // a trap catches once
	select {
	case <-resumed:
		t.Error("the goroutine was not held")
	default:
	}
	release()
	<-resumed

	giveUp()
	_, err = other()
	require.ErrorIs(t, err, ErrNotReached)
}

func TestProfiles(t *testing.T) {
	blocks := []Block{
		{Function: "a.f", File: "my module/a.go", ID: "1", Line: 2, Column: 3, EndLine: 4, EndColumn: 5, Statements: 6},
		{Function: "a.f", File: "my module/a.go", ID: "2~1of2", Line: 7},
		{Function: "a.f", File: "my module/b.go", ID: "3"},
	}
	p := Profile{Program: "p", Table: Table(blocks), Passes: []uint32{0, 2, math.MaxUint32 - 1}}
	read, err := p.Blocks()
	require.NoError(t, err)
	require.Equal(t, blocks, read)

	var sum Profile
	require.NoError(t, sum.Add(p))
	require.NoError(t, sum.Add(p))
	require.Equal(t, []uint32{0, 4, math.MaxUint32}, sum.Passes)
	require.Equal(t, uint32(2), p.Passes[1])
	require.ErrorContains(t, sum.Add(Profile{Program: "q", Passes: p.Passes}), "different programs")

	for _, table := range []string{"", p.Table[:len(p.Table)-3], p.Table + "\t4 0 0 0 0 0\n", "a.f\ta.go\n\t1 -1 0 0 0 0\n"} {
		_, err := Profile{Table: table, Passes: p.Passes}.Blocks()
		require.Error(t, err, "%q", table)
	}
}
