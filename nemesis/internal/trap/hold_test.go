package trap

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/node"
)

// dying is a node whose first process ends after it has accepted a trap. The next one reaches its third block.
type dying struct {
	counted
	traps int
}

func (d *dying) SetTrap(context.Context, failpoint.Trap) (func() (string, error), error) {
	d.traps++
	if d.traps == 1 {
		return func() (string, error) { return "", io.ErrUnexpectedEOF }, nil
	}
	return func() (string, error) { return "2", nil }, nil
}

func TestOnlyANamedStallWaitsForTheNextProcess(t *testing.T) {
	stall := func(s StallSettings) (catch, error) {
		return NewChooser(Guide{}).catchAtBlock(t.Context(), &dying{counted: passing(0, 0, 0, 0, 0)}, s)
	}
	block := failpoint.Block{Function: "kv.restore", ID: "1"}.Name()
	caught, err := stall(StallSettings{Block: block})
	require.NoError(t, err)
	require.Equal(t, block, caught.place.Name)

	_, err = stall(StallSettings{Density: 1})
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
}

// servedPoints is a node whose failpoints are those of a real process.
type servedPoints struct {
	node.Node
	*failpoint.Client
}

func (servedPoints) Name() string { return "n1" }

func (n servedPoints) Failpoints(ctx context.Context) ([]failpoint.Point, error) {
	return n.Points(ctx)
}

func (n servedPoints) SetTrap(ctx context.Context, trap failpoint.Trap) (func() (string, error), error) {
	return n.Set(ctx, trap)
}

func TestHeldGoroutineOutlastsTheInjection(t *testing.T) {
	process := failpoint.Serve()
	lock, woken := process.Add(failpoint.Point{Name: "lock"}), process.Add(failpoint.Point{Name: "loop", Wakes: true})
	listening := httptest.NewServer(process)
	defer listening.Close()
	n := servedPoints{Client: failpoint.New(func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", listening.Listener.Addr().String())
	})}
	injecting, injected := context.WithCancel(t.Context())
	holding, heal := context.WithCancel(t.Context())
	var traps sync.WaitGroup
	catches := make(chan catch, 1)
	r := rand.New(rand.NewPCG(1, 1))
	require.NoError(t, setFreezes(injecting, holding, n, r, FreezeSettings{Goroutines: 1}, &traps, catches))
	injected()
	resumed := make(chan struct{})
	go func() {
		defer close(resumed)
		for holding.Err() == nil {
			lock.Reach()
			woken.Reach()
		}
	}()
	require.Equal(t, "loop", (<-catches).place.Name)
	heal()
	traps.Wait()
	<-resumed
}
