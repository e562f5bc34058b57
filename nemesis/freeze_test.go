package nemesis

import (
	"context"
	"math/rand/v2"
	"net"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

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
	server := httptest.NewServer(process)
	defer server.Close()
	n := servedPoints{Client: failpoint.New(func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", server.Listener.Addr().String())
	})}
	injecting, injected := context.WithCancel(t.Context())
	holding, heal := context.WithCancel(t.Context())
	waits, err := setHolds(injecting, holding, n, rand.New(rand.NewPCG(1, 1)), freezeSettings{Goroutines: 1}, &pointSources{})
	require.NoError(t, err)
	injected()
	resumed := make(chan struct{})
	go func() {
		defer close(resumed)
		for holding.Err() == nil {
			lock.Reach()
			woken.Reach()
		}
	}()
	point, err := waits[0]()
	require.NoError(t, err)
	require.Equal(t, "loop", point)
	heal()
	<-resumed
}

func TestAvoidedStalls(t *testing.T) {
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3), Avoid: []string{target.StalledGoroutines}}
	r := rand.New(rand.NewPCG(1, 1))
	require.Nil(t, newFreeze(nil).New("", "").Next(r, v))
	for range 20 {
		require.Equal(t, crashVariant, failpoints.New("", "all").Next(r, v).Shape)
	}
}
