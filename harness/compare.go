package harness

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// comparer compares the states of nodes while the run goes on, before and after every heal and every few seconds: two
// members may diverge while they are apart, and a snapshot may make them the same again before the end.
type comparer struct {
	observe *observer
	cluster *Cluster
	hasher  PastHasher
	asked   chan struct{}
	agreed  uint64 // the last revision at which all members had the same state
	found   bool   // where they differ, which need not be found twice
}

// compareEvery is the interval between comparisons while no fault is healed. The sooner a difference is noticed, the
// more likely it is that the revision at which it began has not been compacted yet.
const compareEvery = 2 * time.Second

// compareTimeout bounds one comparison. Nodes that are down do not answer, and the others are compared.
const compareTimeout = time.Second

// start begins to compare, if the target's members can tell of the past, until stop is called. It may be called twice.
func (c *comparer) start(o *observer, cluster *Cluster) (stop func()) {
	hasher, ok := o.target.(PastHasher)
	if !ok || !hasher.HashesPast() {
		return func() {}
	}
	c.observe, c.cluster, c.hasher, c.asked = o, cluster, hasher, make(chan struct{}, 1)
	ctx, cancel := context.WithCancel(context.Background())
	var wait sync.WaitGroup
	wait.Go(func() {
		defer o.crashed("the comparing of nodes")
		tick := time.NewTicker(compareEvery)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-c.asked:
				tick.Reset(compareEvery)
			case <-tick.C:
			}
			c.compare(ctx)
		}
	})
	return sync.OnceFunc(func() { cancel(); wait.Wait() })
}

// look asks for a comparison, and does not wait for it.
func (c *comparer) look() {
	if c.asked == nil {
		return
	}
	select {
	case c.asked <- struct{}{}:
	default: // one is due already
	}
}

// said is what a node says of its state at a revision.
type said struct {
	node string
	history.Hash
}

// ask asks some nodes for the hashes of their states at a revision, or now if it is 0.
func (c *comparer) ask(ctx context.Context, nodes []string, revision uint64) (all []said) {
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	hashes := c.observe.ask(ctx, c.hasher, c.cluster, nodes, revision)
	for _, name := range nodes {
		if h, ok := hashes[name]; ok {
			all = append(all, said{name, h})
		}
	}
	return all
}

// compare compares all nodes that answer at the newest revision that all of them have, and notes what they say. If
// they differ, it finds the first revision at which they do.
func (c *comparer) compare(ctx context.Context) {
	now := c.ask(ctx, c.cluster.up(), 0)
	if len(now) < 2 {
		return
	}
	common := slices.MinFunc(now, func(a, b said) int { return int(a.Revision) - int(b.Revision) }).Revision
	var nodes []string
	for _, s := range now {
		nodes = append(nodes, s.node)
	}
	at := c.ask(ctx, nodes, common)
	c.note(at)
	a, b, differ := apart(at)
	if !differ {
		if len(at) == len(c.cluster.Members()) {
			c.agreed = common
		}
		return
	}
	if c.found || ctx.Err() != nil {
		return
	}
	c.found = true
	// Nodes a and b begin to differ between these two revisions. Compacted revisions cannot be compared any more.
	low, high := c.agreed, common
	for high-low > 1 && ctx.Err() == nil {
		middle := low + (high-low)/2
		two := c.ask(ctx, []string{a, b}, middle)
		c.note(two)
		if _, _, differ := apart(two); differ {
			high = middle
		} else {
			low = middle
		}
	}
}

// apart returns two nodes whose hashes differ although they are of the same part of the past.
func apart(all []said) (a, b string, differ bool) {
	for i, x := range all {
		for _, y := range all[i+1:] {
			if x.Revision == y.Revision && x.Since == y.Since && x.Sum != y.Sum {
				return x.node, y.node, true
			}
		}
	}
	return "", "", false
}

func (c *comparer) note(all []said) {
	for _, s := range all {
		c.observe.note(s.node, history.FHash, s.Hash)
	}
}

// PartHasher is a target whose members replicate more than a [Hasher] covers, such as sessions or the member list.
// These parts are compared at the end of a run.
type PartHasher interface {
	// HashParts returns a hash of each part of a member's own state, with its name in Part. Its Revision is an index at
	// which all members must have the same hash. It fails if the member cannot tell that index now.
	HashParts(ctx context.Context, n Node) ([]history.Hash, error)
}

// partsTimeout bounds the wait for a moment at which all members are at the same index.
const partsTimeout = 2 * time.Second

// parts records the hashes of a [PartHasher], from the round in which most members were at the same indices.
func (o *observer) parts(ctx context.Context, c *Cluster) {
	hasher, ok := o.target.(PartHasher)
	if !ok {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, partsTimeout)
	defer cancel()
	var best []said
	for most := 0; ; {
		var round []said
		alike := make(map[string]int) // members, by their indices
		for _, name := range c.Members() {
			hashes, err := hasher.HashParts(ctx, c.Node(name))
			if err != nil {
				continue // the checker says which parts were compared
			}
			var indices []byte
			for _, h := range hashes {
				round, indices = append(round, said{name, h}), binary.AppendUvarint(indices, h.Revision)
			}
			alike[string(indices)]++
		}
		for _, n := range alike {
			if n > most {
				best, most = round, n
			}
		}
		if most == len(c.Members()) || !sleep(ctx, pollInterval) {
			break
		}
	}
	for _, s := range best {
		o.note(s.node, history.FHash, s.Hash)
	}
}
