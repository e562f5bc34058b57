package described

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// The requests of an operator, by the name of their field, which is also the name of a driver's operation.
const (
	requestTransfer = "transfer"
	requestSnapshot = "snapshot"
	requestAdd      = "add"
	requestRemove   = "remove"
)

// operatorCalls has a driver's call for each of those. Banks and sets have taken two of the shorter names.
var operatorCalls = map[string]string{
	requestTransfer: "transfer-leadership",
	requestSnapshot: "snapshot",
	requestAdd:      "add-member",
	requestRemove:   "remove-member",
}

// operatorRequests returns the HTTP requests of an operator that the file has, by field name.
func (d *Description) operatorRequests() map[string]*Request {
	all := map[string]*Request{}
	for name, r := range map[string]*Request{
		requestTransfer: d.Transfer, requestSnapshot: d.Snapshot, requestAdd: d.Add, requestRemove: d.Remove,
	} {
		if r != nil {
			all[name] = r
		}
	}
	return all
}

// offers reports whether the file or its driver has a request of an operator.
func (d *Description) offers(name string) bool {
	return d.operatorRequests()[name] != nil || d.Driver.understands(name)
}

// checkOperatorRequests checks what those requests need from the rest of the file.
func (d *Description) checkOperatorRequests() (field string, err error) {
	for _, name := range []string{requestTransfer, requestSnapshot, requestAdd, requestRemove} {
		field = name
		if d.Driver.understands(name) {
			field = "driver.operations"
		}
		switch {
		case !d.offers(name):
		case d.Maelstrom != "":
			return field, errors.New("a program for Maelstrom has no such request")
		case d.operatorRequests()[name] != nil && d.Driver.understands(name):
			return name, fmt.Errorf("use either an HTTP request or the driver's operation %s", name)
		case name == requestTransfer && !d.hasStatus():
			return field, errors.New("transfer needs a status, which shows who leads")
		case d.offers(requestAdd) != d.offers(requestRemove) && (name == requestAdd || name == requestRemove):
			return field, errors.New("sunder replaces members, so it needs both add and remove")
		case name == requestRemove && d.Remove != nil && !d.namesMember(d.Remove):
			return field, errors.New("the request is the same for all members; name one, as with {{.Node}}")
		}
	}
	return "", nil
}

// operatorCapabilities returns what those requests let faults do.
func (d *Description) operatorCapabilities() (can []capability.Name) {
	if d.offers(requestTransfer) {
		can = append(can, capability.MoveLeader)
	}
	if d.offers(requestSnapshot) {
		can = append(can, capability.SaveSnapshot)
	}
	if d.offers(requestAdd) {
		can = append(can, capability.ReplaceMember)
	}
	return can
}

// samplePeer returns placeholder data for the templates of those requests.
func (d *Description) samplePeer(index int, host string) Peer {
	m := node.Member{Name: node.Names(index + 1)[index], Addr: map[string]string{}}
	for _, port := range d.Ports {
		m.Addr[port] = host + ":7000"
	}
	return d.peer(index, m)
}

// differs reports whether a request, which may be nil, is another one for two peers.
func (d *Description) differs(r *Request, a, b Peer) bool {
	if r == nil {
		return false
	}
	filled := func(p Peer) string { // the templates have been validated
		path, _ := d.fill(r.Path, p)
		body, _ := d.fill(r.Body, p)
		headers, _ := d.fillHeaders(r.Headers, p)
		return fmt.Sprint(path, body, headers)
	}
	return filled(a) != filled(b)
}

// namesReceiver reports whether a transfer says who is to lead. Otherwise the leader chooses.
func (d *Description) namesReceiver() bool {
	return d.Driver.understands(requestTransfer) || d.namesMember(d.Transfer)
}

func (d *Description) namesMember(r *Request) bool {
	return d.differs(r, d.samplePeer(0, "127.0.0.1"), d.samplePeer(1, "127.0.0.2"))
}

// addsByAddress reports whether the members learn the address of a new one from sunder's request.
func (d *Description) addsByAddress() bool {
	return d.Driver.understands(requestAdd) ||
		d.differs(d.Add, d.samplePeer(0, "127.0.0.1"), d.samplePeer(0, "127.0.0.2"))
}

// Operate implements [target.Operator].
func (t *Target) Operate(ctx context.Context, n node.Node, what capability.Name) error {
	members := t.directory.placement(n.Name()).Members
	others := slices.DeleteFunc(slices.Clone(members), func(m node.Member) bool { return m.Name == n.Name() })
	switch {
	case what == capability.SaveSnapshot:
		return t.request(ctx, requestSnapshot, n, n.Name())
	case what == capability.MoveLeader && len(others) > 0: // in turn, so that no leader insists on one that is down
		return t.request(ctx, requestTransfer, n, others[int(t.transfers.Add(1))%len(others)].Name)
	}
	return fmt.Errorf("the target file has no request for %s: %w", what, target.ErrNotApplied) // nothing was sent
}

// RemoveMember implements [target.MembershipChanger].
func (t *Target) RemoveMember(ctx context.Context, asked node.Node, m node.Member) error {
	return t.request(ctx, requestRemove, asked, m.Name)
}

// AddMember implements [target.MembershipChanger].
func (t *Target) AddMember(ctx context.Context, asked node.Node, m node.Member) error {
	t.directory.noteIncarnation(m)
	return t.request(ctx, requestAdd, asked, m.Name)
}

// PromoteMember implements [target.MembershipChanger]. The request add has made the member a voter, so it need only
// become ready.
func (t *Target) PromoteMember(ctx context.Context, asked node.Node, m node.Member) error {
	if asked.Name() != m.Name {
		return errors.New("it has not become ready")
	}
	return t.description.ready(ctx, asked)
}

// request sends a request of an operator to one member. It is about a member too, which may be the same.
func (t *Target) request(ctx context.Context, name string, asked node.Node, about string) error {
	d := &t.description
	members := d.peers(t.directory.placement(asked.Name()).Members)
	i := slices.IndexFunc(members, func(p Peer) bool { return p.Node == about })
	if i < 0 || !d.offers(name) {
		return fmt.Errorf("the target file has no request %s for %s: %w", name, about, target.ErrNotApplied) // not sent
	}
	peer := members[i]
	peer.Incarnation = t.directory.incarnation(about)

	if r := d.operatorRequests()[name]; r != nil {
		return d.send(ctx, r, asked, peer)
	}
	p, err := t.drivers.take(ctx, t, asked)
	if err != nil {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	_, err = p.ask(ctx, driverCall{
		Op:     operatorCalls[name],
		Member: &driverMember{Node: peer.Node, Number: peer.Number, Incarnation: peer.Incarnation, Addrs: peer.addr},
	})
	return errors.Join(err, p.Close())
}

// The leader of a moving or claimingMoving target hands over to the member that sunder names.
type (
	moving         struct{ *reporting }
	claimingMoving struct{ *claimingReporter }
)

var (
	_ target.LeaderMover = moving{}
	_ target.LeaderMover = claimingMoving{}
)

func (t moving) MoveLeaderTo(ctx context.Context, leader node.Node, to node.Member) error {
	return t.request(ctx, requestTransfer, leader, to.Name)
}

func (t claimingMoving) MoveLeaderTo(ctx context.Context, leader node.Node, to node.Member) error {
	return t.request(ctx, requestTransfer, leader, to.Name)
}
