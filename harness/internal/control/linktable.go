package control

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
)

// linkTable combines the impairments that overlapping faults put on links, and applies the result to the fleet.
type linkTable struct {
	shaper node.Shaper // nil if the fleet cannot impair links

	mu          sync.Mutex                      // held while the fleet is called, so that changes reach it in order
	impairments map[node.Link][]node.Impairment // one for each fault
	unconfirmed map[node.Link]bool              // the fleet did not confirm the last change

	cuts sync.Map // Link -> bool; readers must not wait for the fleet
}

func newLinkTable(f node.Fleet) *linkTable {
	shaper, _ := f.(node.Shaper)
	return &linkTable{shaper: shaper, impairments: map[node.Link][]node.Impairment{}, unconfirmed: map[node.Link]bool{}}
}

var errNoShaper = fmt.Errorf("this fleet cannot impair links: %w", capability.ErrUnsupported)

func (t *linkTable) add(ctx context.Context, i node.Impairment, links []node.Link) error {
	return t.update(ctx, links, func(list []node.Impairment) []node.Impairment { return append(list, i) })
}

func (t *linkTable) remove(ctx context.Context, i node.Impairment, links []node.Link) error {
	return t.update(ctx, links, func(list []node.Impairment) []node.Impairment {
		if at := slices.Index(list, i); at >= 0 {
			return slices.Delete(list, at, at+1)
		}
		return list
	})
}

// retry only repeats the changes of links that the fleet did not confirm.
func (t *linkTable) retry(ctx context.Context, links []node.Link) error {
	return t.update(ctx, links, slices.Clip)
}

// update changes the list of impairments of each link. It then applies, in one request, all links whose combined
// impairment has changed or is unconfirmed.
func (t *linkTable) update(
	ctx context.Context, links []node.Link, change func([]node.Impairment) []node.Impairment,
) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	changed := make(map[node.Link]node.Impairment)
	for _, l := range links {
		before := combine(t.impairments[l])
		t.impairments[l] = change(t.impairments[l])
		if after := combine(t.impairments[l]); after != before || t.unconfirmed[l] {
			changed[l] = after
			t.cuts.Store(l, blocks(after))
		}
	}
	if len(changed) == 0 {
		return nil
	}
	err := t.shaper.Shape(ctx, changed)
	for l := range changed {
		t.unconfirmed[l] = err != nil
	}
	return err
}

// combined returns the sum of the impairments of a link.
func (t *linkTable) combined(l node.Link) node.Impairment {
	t.mu.Lock()
	defer t.mu.Unlock()
	return combine(t.impairments[l])
}

// longestTransit returns how long the impairments of some links can keep a packet on its way.
func (t *linkTable) longestTransit(links []node.Link) (longest time.Duration) {
	for _, l := range links {
		i := t.combined(l)
		transit := i.Delay + i.Jitter
		if i.Rate > 0 {
			transit += node.MaxQueueDelay
		}
		longest = max(longest, transit)
	}
	return longest
}

// isCut reports whether any fault drops or holds all traffic on a link.
func (t *linkTable) isCut(l node.Link) bool {
	cut, _ := t.cuts.Load(l)
	return cut == true
}

func combine(impairments []node.Impairment) (sum node.Impairment) {
	for _, i := range impairments {
		sum = sum.And(i)
	}
	return sum
}

// blocks reports whether a link with this impairment delivers nothing.
func blocks(i node.Impairment) bool { return i.Drop || i.Hold }

func Endpoints(links []node.Link) (nodes []string) {
	for _, l := range links {
		nodes = append(nodes, l.From, l.To)
	}
	return nodes
}

func linkNames(links []node.Link) (names []string) {
	for _, l := range links {
		names = append(names, l.String())
	}
	return names
}
