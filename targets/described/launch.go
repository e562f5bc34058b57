package described

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// The values of the field start.
const (
	startTogether = "together"
	startInOrder  = "in-order"
)

func (d *Description) checkStart() (field string, err error) {
	if d.Start != "" && d.Start != startTogether && d.Start != startInOrder {
		return "start", fmt.Errorf("%q is neither %s nor %s", d.Start, startTogether, startInOrder)
	}
	return d.checkPrepare()
}

// Defaults implements [target.DefaultsProvider].
func (t *Target) Defaults() target.Defaults { return t.description.defaults() }

func (d *Description) defaults() target.Defaults {
	return target.Defaults{
		Nodes: d.Nodes, LaunchTimeout: time.Duration(d.LaunchTimeout), RecoverTimeout: time.Duration(d.RecoverTimeout),
	}
}

func (d *Description) checkDefaults() (field string, err error) {
	switch {
	case d.LaunchTimeout < 0:
		return "launch_timeout", errors.New("it must not be negative")
	case d.RecoverTimeout < 0:
		return "recover_timeout", errors.New("it must not be negative")
	case d.Nodes < 0:
		return "nodes", fmt.Errorf("a cluster needs at least one node, got %d", d.Nodes)
	}
	return "nodes", harness.CheckSize(d.Nodes, 0)
}

// StartsInOrder implements [target.OrderedStarter].
func (t *Target) StartsInOrder() bool { return t.description.Start == startInOrder }

// Spec implements [target.Target].
func (t *Target) Spec(p node.Placement) node.Spec {
	d := t.description
	d.Program = t.programAt(p)
	spec := d.mustSpec(d.member(p))
	spec.Command = append(spec.Command, t.flags...)
	return spec
}

// mustSpec is spec for templates that have been validated.
func (d *Description) mustSpec(m Member) node.Spec {
	spec, field, err := d.spec(m)
	if err != nil {
		panic(fmt.Sprintf("a validated template failed: %s: %v", field, err))
	}
	return spec
}

// spec executes the templates that launch a node.
func (d *Description) spec(m Member) (spec node.Spec, field string, err error) {
	spec = node.Spec{Name: m.Node, NonRoot: d.Root != nil && !*d.Root}
	m.DataDir = d.dataDir(m)
	spec.DataDir = m.DataDir
	args, i, err := d.fillArguments(d.Arguments, m)
	if err != nil {
		return spec, fmt.Sprintf("arguments[%d]", i), err
	}
	spec.Command = append([]string{d.Program}, args...)
	for _, name := range slices.Sorted(maps.Keys(d.Environment)) {
		value, err := d.fill(d.Environment[name], m)
		if err != nil {
			return spec, "environment." + name, err
		}
		spec.Env = append(spec.Env, name+"="+value)
	}
	if len(d.Files) > 0 {
		spec.Files = make(map[string]string)
	}
	for _, name := range slices.Sorted(maps.Keys(d.Files)) {
		if !filepath.IsLocal(name) {
			return spec, "files", fmt.Errorf("%q must be a path inside the data directory", name)
		}
		if spec.Files[name], err = d.fill(d.Files[name], m); err != nil {
			return spec, "files", fmt.Errorf("%s: %w", name, err) // a YAML path cannot express the file name
		}
	}
	if spec.Dir, err = d.fill(d.Workdir, m); err != nil {
		return spec, "workdir", err
	}
	if spec.Dir != "" && !filepath.IsAbs(spec.Dir) {
		spec.Dir = filepath.Join(d.dir, spec.Dir)
	}
	field, err = d.addPreparations(&spec, m)
	return spec, field, err
}

// dataDir returns the directory in which a node keeps its data.
func (d *Description) dataDir(m Member) string {
	if d.Root != nil && !*d.Root && d.Image != "" {
		return path.Join(m.DataDir, "node") // the top of a container's volume belongs to root
	}
	return m.DataDir
}

// member returns the template data for the placement of a member.
func (d *Description) member(p node.Placement) Member { return d.nodeOf(roleMembers, p) }

// nodeOf returns the template data for the placement of a node of a role.
func (d *Description) nodeOf(role string, p node.Placement) Member {
	m := Member{
		Node: p.Node, DataDir: p.DataDir, Dir: d.dir, Seed: p.Seed, FirstStart: !p.Restarts,
		roles: map[string]Peers{roleMembers: d.peers(p.Members)},
	}
	if dir, err := filepath.Abs(p.DataDir); err == nil && d.Image == "" {
		m.DataDir = dir // the node may have another working directory
	}
	for name := range d.Roles {
		m.roles[name] = d.peers(d.placed(name, p))
	}
	m.Members = m.roles[role]
	for _, peer := range m.Members {
		if peer.Index == 0 {
			m.FirstMember = peer
		}
		if peer.Node == p.Node {
			m.Number, m.Index, m.First, m.Self = peer.Number, peer.Index, peer.Index == 0, peer
		} else {
			m.Others = append(m.Others, peer)
		}
	}
	m.Joins = p.Joins
	if m.Joins && m.First && len(m.Others) > 0 {
		m.First = false
		m.FirstMember = m.Others[0]
	}
	return m
}

func (d *Description) peers(nodes []node.Member) (all Peers) {
	for i, n := range nodes {
		all = append(all, d.peer(i, n))
	}
	return all
}

func (d *Description) peer(index int, n node.Member) Peer {
	return Peer{
		Node: n.Name, Number: index + 1, Index: index, Host: hostOf(n.Addr[d.Ports[0]]),
		Incarnation: n.Incarnation, addr: n.Addr,
	}
}

// Fits implements [target.SizeChecker]. Templates that index the members need a minimum cluster size.
func (t *Target) Fits(nodes int) error {
	if field, err := t.description.fillMember(nodes); err != nil {
		return fmt.Errorf("%s cannot have %d nodes: %s: %w", t.description.Name, nodes, field, err)
	}
	return nil
}

// placeholder returns a made-up placement of a node in a cluster of the given size.
func (d *Description) placeholder(nodeName string, nodes int) node.Placement {
	at := func(names, ports []string) (all []node.Member) {
		addr := map[string]string{}
		for i, port := range slices.Concat(d.Ports, ports) {
			addr[port] = fmt.Sprintf("127.0.0.1:%d", 7000+i)
		}
		for _, name := range names {
			all = append(all, node.Member{Name: name, Addr: addr})
		}
		return all
	}
	place := node.Placement{Node: nodeName, DataDir: "/data", Members: at(node.Names(nodes), nil)}
	for name, r := range d.Roles {
		place.Companions = append(place.Companions, at(d.nodesOf(name), r.Ports)...)
	}
	return place
}

// samples returns placeholder data for the first nodes of a role and its last, at each kind of start.
func (d *Description) samples(role string, nodes int) (all []Member) {
	names := node.Names(nodes)
	if role != roleMembers {
		names = d.nodesOf(role)
	}
	for i, name := range names {
		if i < maxSamples || i == len(names)-1 {
			for _, place := range d.starts(d.placeholder(name, nodes)) {
				all = append(all, d.nodeOf(role, place))
			}
		}
	}
	return all
}

// starts returns a placement for each kind of start.
func (d *Description) starts(first node.Placement) []node.Placement {
	again := first
	again.Restarts = true
	all := []node.Placement{first, again}
	if d.offers(requestAdd) {
		first.Joins = true
		again.Joins = true
		all = append(all, first, again)
	}
	return all
}

// maxSamples covers every node of a usual cluster.
const maxSamples = 7

// fillMember executes the templates of all nodes and of the setup, for a cluster of the given size.
func (d *Description) fillMember(nodes int) (field string, err error) {
	for _, m := range d.samples(roleMembers, nodes) {
		if _, field, err := d.spec(m); err != nil {
			return field, err
		}
		if _, field, err := d.dump(m); err != nil {
			return field, err
		}
		if field, err := d.fillSetup(m); err != nil {
			return field, err
		}
	}
	for _, name := range d.programRoles() {
		for _, m := range d.samples(name, nodes) {
			if _, field, err := d.ofRole(name).spec(m); err != nil {
				return "roles." + name + "." + field, err
			}
		}
	}
	return "", nil
}

// usesOthersPorts reports whether a member's templates use a port of another member other than the first, which the
// local fleet does not connect.
func (d *Description) usesOthersPorts() bool {
	for _, name := range node.Names(2) {
		place := d.placeholder(name, maxMembers)
		for i, m := range place.Members {
			if m.Name != name {
				place.Members[i].Addr = map[string]string{d.Ports[0]: m.Addr[d.Ports[0]]}
			}
		}
		for _, place := range d.starts(place) {
			_, _, err := d.spec(d.member(place))
			if _, setupErr := d.fillSetup(d.member(place)); err != nil || setupErr != nil {
				return true
			}
		}
	}
	return false
}
