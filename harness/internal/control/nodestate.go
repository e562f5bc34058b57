package control

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
)

// memberPhase says whether a node is a member or, if it is being replaced, how far that has come.
type memberPhase int

const (
	phaseMember  memberPhase = iota
	phaseLeaving             // its removal was requested, with an unknown result
	phaseRemoved             // it has no process, and its data is obsolete
	phaseAdding              // it was started with an empty disk, and its addition has an unknown result
	phaseJoining             // it was added and started, but is not a voter yet
)

// nodeState is what the harness knows about a node.
type nodeState struct {
	holds     []node.State // one for each fault that holds the node; never modified in place
	process   *nodeProcess
	exited    bool // the process ended unexpectedly
	announced bool // the process has logged that it serves; see [target.ReadinessParser]
	// onProbation says that the launch decides what an exit means, and crashed that the node has logged a crash; see
	// [Cluster.retryJoins].
	onProbation, crashed bool
	// rejections are the first reasons that the process has given for refusing its settings.
	rejections []string
	// claimed is the last term that the node has claimed in its log, and claims says that its current process did. They
	// are kept only for a [target.ClaimParser] that is not a [target.StatusReporter], and by [nodeSet.Claim].
	claimed uint64
	claims  bool

	version     string // empty for the version that was launched
	phase       memberPhase
	incarnation int   // how often the node was replaced
	rejoinErr   error // why the other members did not take the node back in time
	// alias is the last one that the node has logged, and removedAliases are those of its earlier incarnations; see
	// [target.AliasParser].
	alias          string
	removedAliases []string
	// members is the count of [target.RequestRelay] for the process, and logsMembers says that some process had one.
	// loggedRemoval is the time of its last change, if that was a decrease after the latest replacement began.
	members       int
	logsMembers   bool
	loggedRemoval time.Time
}

// nodeProcess is one process of a node. Its exit may be noticed only after the node's next process has started.
type nodeProcess struct {
	exitExpected atomic.Bool
	mayExit      atomic.Bool // see [Injection.RestartIfExits]
}

func (n *nodeState) noteRejection(reason string) {
	const most = 10
	if len(n.rejections) < most {
		n.rejections = append(slices.Clip(n.rejections), reason)
	}
}

func (n *nodeState) noteMembers(count int) {
	if count < n.members {
		n.loggedRemoval = time.Now()
	} else if count > n.members {
		n.loggedRemoval = time.Time{}
	}
	n.members = count
	n.logsMembers = true
}

func (n nodeState) heldIn(name string) bool {
	return slices.ContainsFunc(n.holds, func(s node.State) bool { return s.Name == name })
}

// killed reports whether a fault keeps the node without a process.
func (n nodeState) killed() bool {
	return slices.ContainsFunc(n.holds, func(s node.State) bool { return s.Ends })
}

// unstartable reports whether a fault keeps the node from being restarted.
func (n nodeState) unstartable() bool {
	return slices.ContainsFunc(n.holds, func(s node.State) bool { return s.Ends || s.Fatal })
}

// heldDown reports whether a fault keeps the node from serving.
func (n nodeState) heldDown() bool {
	return slices.ContainsFunc(n.holds, func(s node.State) bool { return !s.Serves })
}

func (n nodeState) unplugged() bool {
	return slices.ContainsFunc(n.holds, func(s node.State) bool { return s.NoNetwork })
}

func (n nodeState) replaced() bool { return n.phase != phaseMember }

// up reports whether the node should be able to serve.
func (n nodeState) up() bool { return !n.exited && !n.heldDown() && !n.replaced() }

// sharedState guards a nodeState. Its lock is never held while a node is being called.
type sharedState struct {
	mu    sync.Mutex
	state nodeState
}

// update changes the state, and returns it as it was before.
func (s *sharedState) update(change func(*nodeState)) (before nodeState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before = s.state
	change(&s.state)
	return before
}

func (s *sharedState) get() nodeState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// expectExit marks the end of the current process as intended.
func (s *sharedState) expectExit(expected bool) { s.get().process.exitExpected.Store(expected) }
