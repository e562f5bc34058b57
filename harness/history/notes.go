package history

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Notes are the events of a history other than client calls, in decoded form. They are decoded once, and strictly: a
// note that cannot be read becomes a [Problem], because it may be the one that matters.
type Notes struct {
	// Test describes the run; nil if the history does not.
	Test        *Test
	Phases      []Span
	Faults      []Fault
	Claims      []Observed[Claim]
	Statuses    []Observed[Status]
	Hashes      []Observed[Hash]
	Exits       []Observed[Exit]
	LoggedSteps []Observed[Step]
	Alarms      []Observed[Alarm]
	Aliases     []Observed[Alias]
	// Backtraces has the stacks of the alarms that have one, by the index of the alarm.
	Backtraces map[int]Backtrace
	// EarlyExits has the exits of joining members that the launch started again. They are not among Exits.
	EarlyExits []Observed[Exit]
	// Stored has the readings of the members' disks, and Leaderships the turns of the members as leader.
	Stored      []Observed[Stored]
	Leaderships []Observed[Leadership]
	// Probes has the outcomes of the probes, and CPUWaits how long the members waited for a processor.
	Probes   []Observed[Probe]
	CPUWaits []Observed[CPUWait]
	// Stalls has the long delays of the controller. Machine has the longest, even if this is empty.
	Stalls []Observed[Stall]
	// Hangs has what the nodes were doing when some member was stuck, or did not recover.
	Hangs []Observed[Hang]
	// Reloads has what restarted members loaded from their disks.
	Reloads []Observed[Reload]
	// Provocations has the deferred triggers of known bugs that the run has allowed; see [Notes.Provoked].
	Provocations []Observed[Provocation]
	// Gaps say which evidence is missing.
	Gaps []Observed[Gap]
	// Lost has the lock losses that holders noticed, and Guarded all writes to guarded resources.
	Lost    []Observed[Lost]
	Guarded []Observed[Guarded]
	// Taps are the successive states of the tap, and Messages the Raft messages that it recorded.
	Taps     []Observed[Tap]
	Messages []Observed[Message]
	// Memberships are the membership changes; see [Notes.MembersAt].
	Memberships []Observed[Members]
	// Voters are the voters from then on, as the leader reported them, in a cluster that may change them by itself.
	// Initially, all nodes vote.
	Voters []Observed[Members]
	// Machine, Recovery and Last are nil if the run did not record them. In a run with several workloads, only the
	// views of [History.ByWorkload] have Last.
	Machine  *Machine
	Recovery *Recovery
	Last     *Last
	// Capacity is nil unless the load was fitted to the cluster.
	Capacity *Capacity
	// Upgrade, Restore and Interference are nil unless the run had one.
	Upgrade      *Upgrade
	Restore      *Restore
	Interference *Interference
	// Failpoints is nil unless the run was asked to record them, and its servers have some.
	Failpoints *Failpoints
	// Findings are the violations that were found while the run was under way.
	Findings []Finding
	Problems []Problem

	lasts map[string]*Last // by workload, if the run has several
}

// Observed is a note about a node.
type Observed[T any] struct {
	Index int // of the event
	At    time.Duration
	Node  string
	What  T
}

// Span is the time interval of a phase.
type Span struct {
	Phase    Phase
	From, To time.Duration
}

// Problem is a note that cannot be read, or that contradicts those before it.
type Problem struct {
	Index int
	Why   string
}

func (p Problem) String() string { return fmt.Sprintf("event %d: %s", p.Index, p.Why) }

// Err names the first of the problems, and says how many there are; nil if there are none.
func (n *Notes) Err() error {
	switch more := len(n.Problems) - 1; {
	case more < 0:
		return nil
	case more == 0:
		return errors.New(n.Problems[0].String())
	default:
		return fmt.Errorf("%v; and %d more events", n.Problems[0], more)
	}
}

// Phase returns the interval of a phase, or false if the run did not reach it.
func (n *Notes) Phase(p Phase) (Span, bool) {
	i := slices.IndexFunc(n.Phases, func(s Span) bool { return s.Phase == p })
	if i < 0 {
		return Span{}, false
	}
	return n.Phases[i], true
}

// MembersAt returns the members of the cluster at time t. Initially, all nodes are members.
func (n *Notes) MembersAt(t time.Duration) []string {
	for _, m := range slices.Backward(n.Memberships) {
		if m.At <= t {
			return m.What.Nodes
		}
	}
	if n.Test == nil {
		return nil
	}
	return n.Test.Nodes
}

// ReadOnly reports whether an operation changes nothing. If the run does not say, only "read" is read-only.
func (n *Notes) ReadOnly(f string) bool {
	if n.Test == nil || len(n.Test.Operations) == 0 {
		return f == "read"
	}
	return slices.Contains(n.Test.Reads, f) || len(n.Test.Reads) == 0 && f == "read"
}

// OnlyReads is like [Notes.ReadOnly], for one call with its value. It also holds for a transaction that has no
// operation but reads, in Jepsen's notation or in that of package mvcc.
func (n *Notes) OnlyReads(f string, value []byte) bool {
	has := func(text string) bool { return bytes.Contains(value, []byte(text)) } // never in a string: it escapes quotes
	switch {
	case n.ReadOnly(f):
		return true
	case f != "txn":
		return false
	case bytes.HasPrefix(value, []byte(`{"txn":{`)):
		return !has(`"put":`) && !has(`"delete":`)
	}
	return bytes.HasPrefix(value, []byte(`[["r",`)) && !has(`["append",`) && !has(`["w",`)
}

// Lasts reports whether an operation continues until its client ends it, like a watch. Its success and duration say
// nothing about whether the cluster serves.
func (n *Notes) Lasts(f string) bool { return n.Test != nil && slices.Contains(n.Test.Lasting, f) }

// ByCanary reports whether a call was made by the process of a canary. Such reads are checked like all others, but do
// not count as progress: they continue while every write hangs.
func (n *Notes) ByCanary(c Call) bool {
	return n.Test != nil && slices.Contains(n.Test.Canaries, int(c.call.process))
}

// Notes returns the events other than client calls, decoded.
func (h *History) Notes() *Notes {
	h.reading.Lock()
	defer h.reading.Unlock()
	if h.notes == nil || h.notesOf != h.n {
		h.notes, h.notesOf = readNotes(h), h.n
	}
	return h.notes
}

// Test returns the description of the run, or false if the history has none that can be read.
func (h *History) Test() (Test, bool) {
	if t := h.Notes().Test; t != nil {
		return *t, true
	}
	return Test{}, false
}
