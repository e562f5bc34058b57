package docker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// owner returns the node whose rules control a link: its receiver, unless that is a client.
func owner(l node.Link) string {
	if l.To == history.Clients {
		return l.From
	}
	return l.To
}

func sender(l node.Link) string { return l.From }

// byPod groups links by a node, calls ask for each group concurrently, and merges the answers.
func byPod[T any](
	f *Fleet, links []node.Link, key func(node.Link) string, ask func(*pod, []node.Link) (map[node.Link]T, error),
) (map[node.Link]T, error) {
	groups := map[string][]node.Link{}
	for _, l := range links {
		groups[key(l)] = append(groups[key(l)], l)
	}
	answers, err := panics.Collect(slices.Collect(maps.Keys(groups)), func(name string) (map[node.Link]T, error) {
		if f.pods[name] == nil {
			return nil, fmt.Errorf("the fleet has no node %q", name)
		}
		return ask(f.pods[name], groups[name])
	})
	merged := map[node.Link]T{}
	for _, answer := range answers {
		maps.Copy(merged, answer)
	}
	return merged, err
}

// Shape implements [node.Shaper]. It calls the agents of all affected nodes concurrently.
func (f *Fleet) Shape(ctx context.Context, links map[node.Link]node.Impairment) error {
	for l, i := range links {
		can := f.Can()
		if l.From == history.Clients || l.To == history.Clients {
			can = []capability.Name{capability.LinkCut}
		}
		if err := cmp.Or(i.Validate(), capability.Check("link "+l.String(), i.Needs(), "the docker fleet", can)); err != nil {
			return err
		}
	}
	f.mu.Lock()
	maps.Copy(f.links, links)
	f.mu.Unlock()
	_, err := byPod(f, slices.Collect(maps.Keys(links)), owner, func(p *pod, _ []node.Link) (map[node.Link]bool, error) {
		p.shaping.Lock()
		defer p.shaping.Unlock()
		p.lastRequest++
		return nil, nodeagent.Do(ctx, p.conn, "Container.Shape", f.desired(p))
	})
	return err
}

// desired returns the state that the links of a pod should have. The caller holds its lock.
func (f *Fleet) desired(p *pod) nodeagent.Links {
	f.mu.Lock()
	defer f.mu.Unlock()
	state := nodeagent.Links{
		Number: p.lastRequest, From: map[netip.Addr]node.Impairment{},
		CutRequests: f.links[node.Link{From: history.Clients, To: p.name}].Drop,
		CutAnswers:  f.links[node.Link{From: p.name, To: history.Clients}].Drop,
	}
	for _, from := range f.pods {
		state.From[from.addr] = f.links[node.Link{From: from.name, To: p.name}]
	}
	return state
}

// Traffic implements [node.Shaper] with the counters of the packet rules.
func (f *Fleet) Traffic(ctx context.Context, links []node.Link) (map[node.Link]node.Traffic, error) {
	return byPod(f, links, owner, func(p *pod, links []node.Link) (map[node.Link]node.Traffic, error) {
		counted, err := nodeagent.Call[nodeagent.Traffic](ctx, p.conn, "Container.Traffic", nodeagent.None{})
		traffic := map[node.Link]node.Traffic{}
		for _, l := range links {
			switch history.Clients {
			case l.From:
				traffic[l] = counted.Requests
			case l.To:
				traffic[l] = counted.Answers
			default:
				traffic[l] = counted.From[f.pods[l.From].addr]
			}
		}
		return traffic, err
	})
}

// Patience implements [node.Prober]. Nodes cannot bypass the packet rules, so a probe is enough.
func (f *Fleet) Patience() time.Duration { return 0 }

// Probe implements [node.Prober]: the agents send, whether the nodes run or not. The controller probes for the clients,
// by trying to connect as they do.
func (f *Fleet) Probe(ctx context.Context, links []node.Link) error {
	var ofNodes []node.Link
	for _, l := range links {
		if l.From != history.Clients {
			ofNodes = append(ofNodes, l)
			continue
		}
		reach, dialer := f.pods[l.To].reach, net.Dialer{Timeout: 5 * probeAgain}
		if conn, err := dialer.DialContext(ctx, "tcp", cmp.Or(reach["client"], reach[f.ports[0]])); err == nil {
			conn.Close()
		}
	}
	_, err := f.send(ctx, ofNodes)
	return err
}

// A probe is a datagram that was sent at a time of the engine's monotonic clock.
type probe struct {
	number uint64 // random, so that a node's own datagrams cannot pass for it
	sent   int64
}

// send sends a probe over each link.
func (f *Fleet) send(ctx context.Context, links []node.Link) (map[node.Link]probe, error) {
	receiver := func(l node.Link) netip.Addr {
		if l.To == history.Clients {
			return f.gateway()
		}
		return f.pods[l.To].addr
	}
	return byPod(f, links, sender, func(p *pod, links []node.Link) (map[node.Link]probe, error) {
		numbers, probes := map[netip.Addr]uint64{}, map[node.Link]probe{}
		for _, l := range links {
			numbers[receiver(l)] = rand.Uint64()
		}
		sent, err := nodeagent.Call[map[netip.Addr]int64](ctx, p.conn, "Container.Probe", numbers)
		for _, l := range links {
			probes[l] = probe{numbers[receiver(l)], sent[receiver(l)]}
		}
		return probes, err
	})
}

// probePatience is how long a probe may take beyond its link's delay. probeAgain is the interval between checks.
const (
	probePatience = 200 * time.Millisecond
	probeAgain    = 2 * time.Millisecond
)

// Delays implements [node.LatencyMeter]. All agents are on one machine, and read one clock.
func (f *Fleet) Delays(ctx context.Context, links []node.Link) (map[node.Link]time.Duration, error) {
	patience := probePatience
	f.mu.Lock()
	for _, l := range links {
		patience = max(patience, probePatience+f.links[l].Delay+f.links[l].Jitter)
	}
	f.mu.Unlock()
	probes, err := f.send(ctx, links)
	if err != nil {
		return nil, err
	}
	arrived := func(p *pod, links []node.Link) (map[node.Link]time.Duration, error) {
		var numbers []uint64
		for _, l := range links {
			numbers = append(numbers, probes[l].number)
		}
		times, err := nodeagent.Call[map[uint64]int64](ctx, p.conn, "Container.Arrived", numbers)
		durations := map[node.Link]time.Duration{}
		for _, l := range links {
			if at, ok := times[probes[l].number]; ok {
				durations[l] = time.Duration(at - probes[l].sent)
			}
		}
		return durations, err
	}
	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var durations map[node.Link]time.Duration
	wait.Until(waiting, probeAgain, func() bool {
		durations, err = byPod(f, links, owner, arrived)
		return err != nil || len(durations) == len(probes)
	})
	return durations, err
}
