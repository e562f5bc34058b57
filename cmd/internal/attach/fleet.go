package attach

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

const (
	// lockKey follows the file's prefix. It keeps a second run out, also from another machine.
	lockKey = "lock"
	// renewInterval is a quarter of the time for which a reservation lasts.
	renewInterval = 15 * time.Second
	// callTimeout limits a request to one member, and clusterTimeout the attempts at all of them.
	callTimeout, clusterTimeout = 3 * time.Second, 20 * time.Second
)

// ErrUnfinished marks the error of a run that has left faults or keys in the cluster.
var ErrUnfinished = errors.New("the run has not undone its changes")

// A fleet is a running cluster. It launches nothing.
type fleet struct {
	file     *File
	tenant   *tenant
	nodes    []*attachedNode
	dataDir  string // the nodes keep nothing there
	warnings io.Writer
	// stopWatchdog ends the process of [fleet.startWatchdog].
	stopWatchdog func()

	ctx        context.Context // ends the renewals and the commands for logs
	cancel     context.CancelFunc
	background sync.WaitGroup
	lost       chan struct{}
	lostTo     string // the run that took the reservation over; set before lost is closed

	mu        sync.Mutex
	journal   *journal // nil until the cluster may be changed, and after Close
	unrenewed error    // why the last renewal of the reservation failed
	blocked   []string // the member of each defragmentation that may be running
	lastUndo  time.Time
}

var _ interface {
	node.Inspector
	node.Remote
} = (*fleet)(nil)

func newFleet(t *tenant) (*fleet, error) {
	access, err := t.file.access()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", t.file.path, err)
	}
	secret.Add(access.Secret) // a server, a proxy or a command may echo it
	t.system.SetAccess(access)
	t.shell = shell{dir: t.file.dir()}
	f := &fleet{file: t.file, tenant: t, warnings: io.Discard, stopWatchdog: func() {}, lost: make(chan struct{})}
	f.ctx, f.cancel = context.WithCancel(context.Background())
	for _, name := range t.file.names() {
		f.nodes = append(f.nodes, &attachedNode{fleet: f, name: name, exited: make(chan struct{})})
	}
	return f, nil
}

// open checks the cluster, begins the journal, and reserves the cluster and an empty prefix.
func (f *fleet) open(ctx context.Context, target, dir string) (facts map[string]string, err error) {
	j, unfinished, err := openJournal(f.file.Cluster)
	if err != nil {
		return nil, err
	}
	j.Target, j.Owner, j.Dir = target, strings.ToLower(rand.Text()), f.file.dir()
	j.Prefix = f.file.Prefix + j.Owner + "/"
	if unfinished {
		err = errJournal.errorf("an earlier run has not undone its changes; run: sunder heal %s",
			foreign.Quote(f.file.path))
	} else if facts, err = f.examine(ctx, j.Prefix); err == nil {
		j.Members = map[string]string{}
		for _, n := range f.nodes {
			j.Members[n.name] = n.id
		}
		err = j.save()
	}
	if err != nil {
		return nil, errors.Join(err, j.close())
	}
	f.journal, f.tenant.prefix, f.dataDir = j, j.Prefix, dir
	holder, err := f.reserve(ctx, j.Owner)
	switch {
	case err != nil:
		return nil, fmt.Errorf("reserve the cluster: %w", err)
	case holder != j.Owner:
		return nil, errReserved.errorf("another run is using the cluster: it holds the key %s", f.file.Prefix+lockKey)
	}
	f.background.Go(func() { f.keepReserved(j.Owner) })
	return facts, nil
}

// examine confirms that the file lists exactly the members of the cluster that it names, that all are healthy, and that
// no key has the prefix. It only reads.
func (f *fleet) examine(ctx context.Context, prefix string) (facts map[string]string, err error) {
	sys := f.tenant.system
	facts = map[string]string{"cluster": f.file.Cluster, "prefix": prefix, FileFact: f.file.path}
	for i, n := range f.nodes {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		id, err := f.identify(ctx, n)
		switch same := slices.IndexFunc(f.nodes[:i], func(other *attachedNode) bool { return other.id == id.Member }); {
		case err != nil:
			return nil, err
		case same >= 0:
			return nil, errSameMember.errorf("%s and %s are the same member; each address must lead to one",
				f.nodes[same].name, n.name)
		case id.Voters != len(f.nodes):
			return nil, errVoters.errorf("the cluster has %d voters, but the file lists %d nodes", id.Voters, len(f.nodes))
		}
		n.id = id.Member
		if err := f.tenant.Ready(ctx, n); err != nil {
			return nil, errUnhealthy.errorf("%s is not healthy: %w", n.name, err)
		}
		if keeper, ok := sys.(target.VoterKeeper); ok && f.tenant.losesMembers {
			if err := keeper.KeepsVoters(ctx, n, id.Voters); err != nil {
				return nil, errRemovesVoters.errorf("the cluster is not safe for faults: %w", err)
			}
		}
		if facts["version_"+n.name], err = sys.VersionOf(ctx, n); err != nil {
			return nil, fmt.Errorf("the version of %s: %w", n.name, err)
		}
		if taken, err := sys.HasPrefix(ctx, n, prefix); err != nil || taken {
			return nil, errors.Join(fmt.Errorf("%s does not confirm that no key begins with %s", n.name, prefix), err)
		}
	}
	return facts, nil
}

// identify fails unless a node belongs to the file's cluster.
func (f *fleet) identify(ctx context.Context, n *attachedNode) (target.Identity, error) {
	id, err := f.tenant.system.Identify(ctx, n)
	switch {
	case err != nil:
		return id, fmt.Errorf("%s at %s: %w", n.name, n.Addr(""), secret.MaskError(err))
	case n.id != "" && id.Member == n.id && id.Voters != len(f.nodes):
		// Consul's cluster ID changes with its voters. The run must still renew its lock and delete its keys.
	case id.Cluster != f.file.Cluster:
		return id, errOtherCluster.errorf("%s at %s belongs to the cluster %.80q, but the file names %q",
			n.name, n.Addr(""), id.Cluster, f.file.Cluster)
	}
	return id, nil
}

// checkVoter fails unless a node serves, and reports the voters with which the run began. Knowing a leader is not
// enough: Consul's autopilot removes a dead server, which returns without a vote.
func (f *fleet) checkVoter(ctx context.Context, n *attachedNode) error {
	id, err := f.tenant.system.Identify(ctx, n)
	switch {
	case err != nil:
		return secret.MaskError(err)
	case id.Voters != len(f.nodes):
		return fmt.Errorf("%w: %s reports %d, but the file lists %d nodes", errVoters, n.name, id.Voters, len(f.nodes))
	case id.Cluster != f.file.Cluster || id.Member != n.id:
		return fmt.Errorf("%w: %s is now the member %.40q of the cluster %.80q", errVoters, n.name, id.Member, id.Cluster)
	}
	return f.tenant.Ready(ctx, n)
}

// atAny makes a call at one of the nodes after the other, until it succeeds.
func (f *fleet) atAny(
	ctx context.Context, nodes []*attachedNode, call func(context.Context, *attachedNode) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	turn := 0
	return secret.MaskError(wait.Retry(ctx, retryInterval, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		n := nodes[turn%len(nodes)]
		turn++
		if _, err := f.identify(ctx, n); err != nil {
			return err
		}
		return call(ctx, n)
	}))
}

func (f *fleet) reserve(ctx context.Context, owner string) (holder string, err error) {
	err = f.atAny(ctx, f.nodes, func(ctx context.Context, n *attachedNode) error {
		holder, err = f.tenant.system.Reserve(ctx, n, f.file.Prefix+lockKey, owner)
		return err
	})
	return holder, err
}

// keepReserved renews the reservation. If it expires during a long outage and another run takes it, this run must end.
func (f *fleet) keepReserved(owner string) {
	for next := renewInterval; wait.Sleep(f.ctx, next); {
		switch holder, err := f.renew(f.ctx, owner); {
		case err != nil:
			next = time.Second
		case holder == owner:
			next = renewInterval
		default:
			f.lostTo = holder
			close(f.lost)
			return
		}
	}
}

// renew renews the reservation once. A failure does not end the run, because outages are what it tests. It prints a
// warning, and no fault begins until a renewal succeeds.
func (f *fleet) renew(ctx context.Context, owner string) (holder string, err error) {
	holder, err = f.reserve(ctx, owner)
	if err == nil && holder == "" {
		err = errors.New("it has expired")
	}
	if err != nil {
		err = fmt.Errorf("the lock %s was not renewed: %w", f.file.Prefix+lockKey, err)
	}
	f.mu.Lock()
	first := f.unrenewed == nil
	f.unrenewed = err
	f.mu.Unlock()
	if err != nil && first && f.ctx.Err() == nil {
		fmt.Fprintf(f.warnings, "warning: %s; no fault begins until it is\n", foreign.Printable(err.Error(), 400))
	}
	return holder, err
}

// Lost implements [node.Remote].
func (f *fleet) Lost() <-chan struct{} { return f.lost }

// Inspect implements [node.Inspector]. A balancer in front of the members may repeat a write, which would look like
// a bug of theirs.
func (f *fleet) Inspect(ctx context.Context) error {
	select {
	case <-f.lost:
		return errReserved.errorf("the run %.40q has reserved the cluster", f.lostTo)
	default:
	}
	for _, n := range f.nodes {
		asking, cancel := context.WithTimeout(ctx, time.Second)
		id, err := f.tenant.system.Identify(asking, n)
		cancel()
		if err == nil && id.Member != n.id {
			return errOtherMember.errorf("the address of %s now leads to the member %.40q instead of %.40q",
				n.name, id.Member, n.id)
		}
	}
	return nil
}

func (f *fleet) Can() (can []capability.Name) {
	for name, c := range map[string]capability.Name{kill: capability.NodeKill, pause: capability.NodePause} {
		if _, ok := f.file.Faults[name]; ok {
			can = append(can, c)
		}
	}
	return can
}

func (f *fleet) Plan(_ context.Context, nodes, _ []string) error {
	if !slices.Equal(nodes, f.file.names()) {
		return fmt.Errorf("the cluster consists of %v, not of %v", f.file.names(), nodes)
	}
	return nil
}

func (f *fleet) Placement(name string) node.Placement {
	p := node.Placement{Node: name, DataDir: f.dataDir}
	for _, n := range f.nodes {
		m := node.Member{Name: n.name, Addr: map[string]string{}}
		for _, port := range f.tenant.Ports() {
			m.Addr[port] = n.Addr(port)
		}
		p.Members = append(p.Members, m)
	}
	return p
}

// Launch only begins to follow the node's log.
func (f *fleet) Launch(_ context.Context, s node.Spec, log io.Writer) (node.Node, error) {
	if f.ctx.Err() != nil {
		return nil, errors.New("the fleet is closed")
	}
	n := f.nodes[slices.Index(f.file.names(), s.Name)]
	if args, _ := f.file.command(f.file.Logs, n.name); args != nil { // Read has validated it
		if err := f.tenant.shell.lookPath(args[0]); err != nil {
			return nil, fmt.Errorf("logs: %w", err)
		}
		f.background.Go(func() { n.follow(f.ctx, args, log) })
	}
	return n, nil
}

// Close undoes what the run has left.
func (f *fleet) Close() (err error) {
	f.cancel()
	f.background.Wait()
	for _, n := range f.nodes {
		n.end()
	}
	if f.journal != nil {
		if _, err = f.finish(context.Background(), false); err != nil {
			err = fmt.Errorf("%w: %w\nTo try again, run: sunder heal %s", ErrUnfinished, err, foreign.Quote(f.file.path))
		}
		f.stopWatchdog()
		err = errors.Join(err, f.journal.close())
		f.journal = nil
	}
	return err
}
