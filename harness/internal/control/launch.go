package control

import (
	"context"
	"fmt"
	"io"
	"reflect"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
)

// Launch starts the nodes, after [Cluster.Plan]. cluster.Cluster.Launch describes their order.
func (c *Cluster) Launch(ctx context.Context, logs func(node string) io.Writer) (err error) {
	defer func() {
		if err != nil {
			c.endProbation(c.names...)
		}
	}()
	first := c.OfRoles
	if err := c.launchAll(ctx, first, logs); err != nil {
		return err
	}
	if err := c.await(ctx, func() error { return c.allReady(ctx, first) }); err != nil {
		return err
	}
	if o, ok := c.Target.(target.OrderedStarter); ok && o.StartsInOrder() {
		for i, next := range c.names[1:] {
			if err := c.launchAll(ctx, c.names[i:i+1], logs); err != nil {
				return err
			}
			if err := c.await(ctx, func() error { return c.joinable(ctx, c.names[:i+1]) }); err != nil {
				return fmt.Errorf("%s cannot start: %w", next, err)
			}
		}
		first = slices.Concat(first, c.names[:len(c.names)-1])
	}
	return c.launchAll(ctx, lists.Without(c.all, first...), logs)
}

// Plan lets the fleet prepare the network, and gives all nodes their addresses. It starts no node.
func (c *Cluster) Plan(ctx context.Context, seed uint64) error {
	fleet, companions := c.Fleet, CompanionNames(c.Companions)
	c.seed, c.all = seed, slices.Concat(c.names, companions)
	for _, name := range companions {
		c.byName[name] = newSupervisor(name, c.onExit)
	}
	if b, ok := fleet.(node.CompanionPlanner); ok {
		b.PlanBeside(companions)
	}
	if err := fleet.Plan(ctx, c.all, c.Target.Ports()); err != nil {
		return fmt.Errorf("plan the cluster: %w", err)
	}
	if err := c.separateSites(ctx); err != nil {
		return err
	}
	if p, ok := c.Target.(target.PlacementReceiver); ok {
		var members []node.Placement
		for _, name := range c.names {
			members = append(members, c.Placement(name))
		}
		p.Placed(members)
	}
	return nil
}

// joinable says why another member cannot join the launched ones yet.
func (c *Cluster) joinable(ctx context.Context, launched []string) error {
	if err := c.allReady(ctx, launched); err != nil {
		return err
	}
	if logsLeaderOnly(c.Target) && len(c.LastClaim(launched)) == 0 {
		return fmt.Errorf("none of %v has logged that it leads", launched)
	}
	return c.agreed(ctx, launched)
}

// launchAll launches nodes concurrently.
func (c *Cluster) launchAll(ctx context.Context, names []string, logs func(node string) io.Writer) error {
	var group panics.Group
	for _, name := range names {
		start := c.launcher(name, logs)
		group.Go(func() error { return start(ctx) })
	}
	return group.Wait()
}

// launcher returns a function that starts a node for the first time, and tells it how to restart.
func (c *Cluster) launcher(name string, logs func(node string) io.Writer) func(context.Context) error {
	s, specify := c.byName[name], c.Target.Spec
	if i := slices.Index(CompanionNames(c.Companions), name); i >= 0 {
		specify = c.Companions[i].Spec
	}
	place := c.Placement(name)
	spec := specify(place)
	place.Restarts = true
	again := specify(place)
	again.Prepare = spec.Prepare // it is not repeated
	findSecrets(spec)
	return func(ctx context.Context) (err error) {
		s.output = c.tapLog(s, logs(name))
		if s.node, err = c.Fleet.Launch(ctx, spec, s.output); err != nil {
			if len(spec.Prepare) > 0 {
				err = fmt.Errorf("%w; %s", err, c.lastOutput(name))
			}
			return fmt.Errorf("launch %s: %w", name, err)
		}
		if c.joins(name) {
			s.joiner = &joiner{start: startAs(spec, again), started: time.Now()}
			s.state.update(func(n *nodeState) { n.onProbation = true })
		}
		s.watch()
		if reflect.DeepEqual(spec, again) {
			return nil
		}
		r, ok := s.node.(node.Relauncher)
		if !ok {
			return fmt.Errorf("%s cannot be restarted with other arguments: %w", name, capability.ErrUnsupported)
		}
		r.LaunchAs(again)
		return nil
	}
}

// findSecrets registers the secrets that a node gets, because it may print them.
func findSecrets(spec node.Spec) {
	for _, words := range append([][]string{spec.Command, spec.Env}, spec.Prepare...) {
		secret.FindInArguments(words)
	}
	for _, text := range spec.Files {
		secret.FindInFile(text)
	}
}

// startAs returns an action that starts a node with one specification, and leaves it another for later starts.
func startAs(now, later node.Spec) nodeAction {
	return func(ctx context.Context, n node.Node) error {
		if r, ok := n.(node.Relauncher); ok { // the launch has refused any other node whose specifications differ
			r.LaunchAs(now)
			if !reflect.DeepEqual(now, later) {
				defer r.LaunchAs(later)
			}
		}
		return n.Start(ctx)
	}
}

// tapLog copies a node's output to w. It notes a member's alias, when it logs that it serves, has crashed or rejects
// its settings, the members that it counts and, if it has no status, that it leads.
func (c *Cluster) tapLog(s *supervisor, w io.Writer) io.Writer {
	system := c.Target
	a, announces := system.(target.ReadinessParser)
	announces = announces && a.Announces()
	claims := logsLeaderOnly(system)
	aliases, aliased := system.(target.AliasParser)
	joins := c.joins(s.name)
	rejections, mayReject := system.(target.RejectionParser)
	relay, relays := system.(target.RequestRelay)
	if !announces && !claims && !aliased && !joins && !mayReject && !relays {
		return w
	}
	return &nodelog.Tap{Writer: w, OnLine: func(line []byte) {
		if now := s.state.get(); aliased && (now.alias == "" || now.replaced()) { // only a replacement changes it
			if alias, ok := aliases.Alias(line); ok {
				s.state.update(func(n *nodeState) { n.alias = alias })
			}
		}
		if joins && showsCrash(line) {
			s.state.update(func(n *nodeState) { n.crashed = true })
		}
		if mayReject {
			if reason, ok := rejections.ParseRejection(line); ok {
				s.state.update(func(n *nodeState) { n.noteRejection(reason) })
			}
		}
		if relays {
			if count, ok := relay.MembersAfter(line, s.state.get().members); ok {
				s.state.update(func(n *nodeState) { n.noteMembers(count) })
			}
		}
		if announces && a.Serves(line) {
			s.state.update(func(n *nodeState) { n.announced = true })
		}
		if !claims {
			return
		}
		if term, ok := system.(target.ClaimParser).Claim(line); ok {
			c.Claim(s.name, term)
		}
	}}
}

// separateSites delays the links between sites for the whole run.
func (c *Cluster) separateSites(ctx context.Context) error {
	links := linksBetween(c.Sites.Of(c.names))
	if len(links) == 0 || c.Sites.Apart == 0 {
		return nil
	}
	if c.links.shaper == nil {
		return fmt.Errorf("sites: %w", errNoShaper)
	}
	return c.links.add(ctx, node.Impairment{Delay: c.Sites.Apart}, links)
}

// linksBetween returns the links between nodes of different sites.
func linksBetween(sites [][]string) (links []node.Link) {
	for i, site := range sites {
		for _, n := range site {
			for _, other := range slices.Concat(sites[i+1:]...) {
				links = append(links, node.Link{From: n, To: other}.Both()...)
			}
		}
	}
	return links
}
