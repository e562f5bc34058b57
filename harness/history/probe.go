package history

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// FProbe is a note of the Controller, during the load: the outcome of a [Probe].
const FProbe = "probe"

// FCPUWait is a note of the Observer, every few seconds: a [CPUWait] of the event's node.
const FCPUWait = "cpu-wait"

// Probe says whether the healthy members answered each kind of call. The calls themselves are in the history too.
type Probe struct {
	Members []string      `json:"members"` // the members that were asked
	Elapsed time.Duration `json:"took_ns"` // how long the probe lasted
	// Unanswered is empty unless some kind of call got no answer in the time that a cluster has to recover.
	Unanswered []Unanswered `json:"unanswered,omitempty"`
	// Unfinished is set if the members answered, but their leader left some work undone for that time.
	Unfinished *Unfinished `json:"unfinished,omitempty"`
	// Unasked counts the calls that the probe left out, because no client was free to make them.
	Unasked int `json:"unasked,omitempty"`
	// EndedLoad says that the probe failed, and ended the load before its time limit. In Go, see [Notes.Shortened].
	EndedLoad bool `json:"ended_load,omitempty"`
}

// Unanswered describes the calls of one kind that a member neither served nor refused.
type Unanswered struct {
	// Node is empty if an answer of any member would have been enough.
	Node  string `json:"node,omitempty"`
	F     string `json:"f"`     // the operation
	Calls int    `json:"calls"` // the number of calls
	// For is the time from the start of the first call to the start of the last.
	For time.Duration `json:"for_ns"`
	Err string        `json:"err"` // the error of the last call
}

// Unfinished describes work that a leader did not finish during a probe, although it kept its office.
type Unfinished struct {
	Work   string `json:"work"`   // member-behind, member-not-replaced, lease-not-expired or lock-not-granted
	Leader string `json:"leader"` // the leader
	// Node is the member that is behind, or is being replaced.
	Node string `json:"node,omitempty"`
	// Advancing says that Node was behind, but still applying entries when the wait ended.
	Advancing bool `json:"advancing,omitempty"`
	// For is the time from when the probe began to wait until the work was last seen to be unfinished.
	For time.Duration `json:"for_ns"`
	Why string        `json:"why"` // what was seen then
	// Delay is the time for which the target's settings put the work off. It adds to the limit.
	Delay time.Duration `json:"delay_ns,omitempty"`
}

// The values of [Unfinished].Work. They end the signature of the finding.
const (
	CatchUpWork     = "member-behind"
	ReplacementWork = "member-not-replaced"
	ExpiryWork      = "lease-not-expired"
	LockWork        = "lock-not-granted"
)

// CPUWait says how long the threads of a node were ready to run, but waited for a processor.
type CPUWait struct {
	// Over is the length of the period, which ends with the note.
	Over time.Duration `json:"over_ns"`
	// Share is the sum of the waits as a fraction of Over, capped at 1.
	Share float64 `json:"share"`
	// Active says that the node answered a request for its status, or wrote to its log, in the period.
	Active bool `json:"active,omitempty"`
}

// electionTimeouts is enough for eight rounds of an election, each of which lasts up to two timeouts.
const electionTimeouts = 16

// ServeWithin returns the time that healthy members have to answer: the recovery timeout, or enough for several
// rounds of an election if that is longer. The timing may be nil.
func ServeWithin(recoverTimeout time.Duration, timing *Timing) time.Duration {
	if timing == nil {
		return recoverTimeout
	}
	return max(recoverTimeout, electionTimeouts*timing.Election)
}

func (r *noteReader) probe(i int, rec *record) error {
	p, err := Strictly[Probe](r.h.valueOf(rec).Text(), "members", "took_ns")
	if err == nil {
		err = p.validate(rec.at)
	}
	for _, node := range p.Members {
		err = errors.Join(err, r.member(node))
	}
	if u := p.Unfinished; u != nil && u.Node != "" {
		err = errors.Join(err, r.member(u.Node))
	}
	if err != nil {
		return fmt.Errorf("the probe: %w", err)
	}
	r.Probes = append(r.Probes, Observed[Probe]{i, rec.at, "", p})
	return nil
}

func (p Probe) validate(at time.Duration) error {
	if p.Elapsed < 0 || p.Elapsed > at {
		return fmt.Errorf("it cannot have taken %v", p.Elapsed)
	}
	for _, u := range p.Unanswered {
		if u.Node != "" && !slices.Contains(p.Members, u.Node) {
			return fmt.Errorf("%s was not asked", quote(u.Node))
		}
		if u.Calls < 1 || u.For < 0 || u.For > p.Elapsed {
			return fmt.Errorf("it cannot have made %d calls in %v", u.Calls, u.For)
		}
	}
	switch u := p.Unfinished; {
	case u == nil:
	case !slices.Contains(p.Members, u.Leader):
		return fmt.Errorf("the leader %s was not asked", quote(u.Leader))
	case u.For < 0 || u.For > p.Elapsed:
		return fmt.Errorf("it cannot have waited for %v", u.For)
	case u.Delay < 0:
		return fmt.Errorf("its work cannot have been put off for %v", u.Delay)
	}
	return nil
}

func (r *noteReader) cpuWait(i int, rec *record, node string) error {
	w, err := Strictly[CPUWait](r.h.valueOf(rec).Text(), "over_ns", "share")
	switch {
	case err != nil:
		return fmt.Errorf("the CPU wait of %s: %w", quote(node), err)
	case w.Over <= 0 || w.Share < 0 || w.Share > 1:
		return fmt.Errorf("the CPU wait of %s cannot be %v of %v", quote(node), w.Share, w.Over)
	}
	r.CPUWaits = append(r.CPUWaits, Observed[CPUWait]{i, rec.at, node, w})
	return nil
}
