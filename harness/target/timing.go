package target

import "github.com/sunder-dev/sunder/harness/history"

// TimingReporter is a target that knows its members' heartbeat interval and election timeout.
type TimingReporter interface{ Timing() history.Timing }

// StockTimeoutSetter is a target whose timeouts sunder shortens, unless a run measures failover time.
type StockTimeoutSetter interface {
	// UseStockTimeouts is called before the launch. It does not override timeouts that the user gave.
	UseStockTimeouts()
}

// Accelerable is a target that can be tested while the clocks of all its members run fast; see harness.Test.Speed.
type Accelerable interface {
	// SetSpeed is called before the launch. From then on, [TimingReporter].Timing returns real time, and clients convert
	// the durations in their requests and answers, such as a lease's TTL, between real time and the members' time.
	SetSpeed(speed int)
}

// Adaptive is a target whose speed and timeouts are unknown. If Adapts is true, a run first measures its throughput
// and limits a workload.VariableLoad to that. The built-in directors measure its failover time, and hold some faults
// for longer than [LongFault].
type Adaptive interface{ Adapts() bool }

// Adapts reports whether runs adapt to a target; see [Adaptive].
func Adapts(t Target) bool {
	a, ok := t.(Adaptive)
	return ok && a.Adapts()
}

// LongFault is a typical timeout of a client, or of a node that forwards a request.
const LongFault = history.LongFault
