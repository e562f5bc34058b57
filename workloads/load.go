package workloads

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/workload"
)

// The load changes every periodLength, and repeats after the given number of periods.
const (
	periodLength = 5 * time.Second
	periods      = 64
)

type loadPeriod struct {
	workload.Load
	// If every is set, the load is nearly idle for the last fraction idle of each such interval.
	every time.Duration
	idle  float64
}

// RandomLoad returns a variable load that changes at random every five seconds: from a trickle to saturation, from a
// few clients to all, spread over the nodes or sent to one, and with occasional idle spells. No single load exposes all
// bugs.
func RandomLoad(seed uint64, clients int) workload.VariableLoad {
	r := rand.New(rand.NewPCG(seed, 0x71de))
	var chosen [periods]loadPeriod
	for i := range chosen {
		var t loadPeriod
		t.Clients = int(math.Round(between(r, max(1, float64(clients)/3), float64(clients))))
		switch n := r.IntN(10); {
		case n < 5: // no limit
		case n < 6:
			t.Rate = between(r, 20, 100)
		default:
			t.Rate = between(r, 300, 5000)
		}
		if i == 0 && t.Rate > 0 { // the load before the first fault is the baseline, so it must not be low
			t.Rate = max(t.Rate, 500)
		}
		if i > 0 { // the baseline must cover all nodes
			t.Crowd, t.Node = []workload.Routing{
				workload.Spread, workload.Spread, workload.Spread, workload.Spread, workload.Spread, workload.Spread,
				workload.AtLeader, workload.AtOne,
			}[r.IntN(8)], r.IntN(60)
		}
		if i > 0 && r.IntN(5) == 0 {
			t.every, t.idle = time.Duration(between(r, 0.5, 4)*float64(time.Second)), 0.1+0.3*r.Float64()
		}
		t.Clients = min(t.Clients, clients)
		chosen[i] = t
	}
	return func(elapsed time.Duration) workload.Load {
		t := &chosen[int(elapsed/periodLength)%periods]
		if t.every > 0 && elapsed%t.every > time.Duration((1-t.idle)*float64(t.every)) {
			return workload.Load{Rate: 2, Clients: 1, Crowd: t.Crowd, Node: t.Node}
		}
		return t.Load
	}
}

// between returns a log-uniform random number between low and high.
func between(r *rand.Rand, low, high float64) float64 { return low * math.Pow(high/low, r.Float64()) }
