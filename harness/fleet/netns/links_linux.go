package netns

import (
	"context"
	"fmt"
	"net/netip"

	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
)

// Shape implements [node.Shaper]. It sets the rules of all receivers concurrently.
func (f *Fleet) Shape(_ context.Context, links map[node.Link]node.Impairment) error {
	for l, i := range links {
		if err := capability.Check("link "+l.String(), i.Needs(), "the netns fleet", f.Can()); err != nil {
			return err
		}
	}
	receivers := map[string]bool{}
	f.mu.Lock()
	for l, i := range links {
		f.links[l] = i
		receivers[l.To] = true
	}
	f.mu.Unlock()
	var all errgroup.Group
	for to := range receivers {
		all.Go(func() error {
			p := f.places[to]
			p.setting.Lock()
			defer p.setting.Unlock()
			if err := p.rules.Set(f.incoming(to)); err != nil {
				return fmt.Errorf("links to %s: %w", to, err)
			}
			return nil
		})
	}
	return all.Wait()
}

// incoming returns the desired impairments of the links to a node, by the sender's address.
func (f *Fleet) incoming(to string) map[netip.Addr]node.Impairment {
	f.mu.Lock()
	defer f.mu.Unlock()
	state := map[netip.Addr]node.Impairment{}
	for l, i := range f.links {
		if l.To == to && i != (node.Impairment{}) {
			state[f.places[l.From].addr] = i
		}
	}
	return state
}

// Traffic implements [node.Shaper] with the counters of the receivers' packet rules.
func (f *Fleet) Traffic(_ context.Context, links []node.Link) (map[node.Link]node.Traffic, error) {
	counted := map[string]map[netip.Addr]node.Traffic{}
	traffic := make(map[node.Link]node.Traffic, len(links))
	for _, l := range links {
		if counted[l.To] == nil {
			seen, err := f.places[l.To].rules.Traffic()
			if err != nil {
				return nil, fmt.Errorf("traffic to %s: %w", l.To, err)
			}
			counted[l.To] = seen
		}
		traffic[l] = counted[l.To][f.places[l.From].addr]
	}
	return traffic, nil
}
