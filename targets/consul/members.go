package consul

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
)

// A peer is a server in Raft's configuration, as Consul's API returns it.
type peer struct {
	ID      string
	Address string
	Voter   bool
}

var errRemovalLost = errors.New("its removal was lost")

// RemoveMember implements [target.MembershipChanger] like 'consul operator raft remove-peer'. It uses the server's ID,
// so that a delayed request cannot remove the replacement.
func (t *Target) RemoveMember(ctx context.Context, asked node.Node, m node.Member) error {
	known, err := t.peer(ctx, asked, m)
	if err != nil {
		return err
	}
	if known != nil {
		// A request that fails may still take effect, while a deposed leader goes on listing the server as a voter.
		t.forget(known.ID, m)
		err := t.operate(ctx, http.MethodDelete, asked, "/v1/operator/raft/peer?id="+url.QueryEscape(known.ID))
		if err != nil {
			return fmt.Errorf("remove %s: %w", m.Name, err)
		}
		return nil
	}
	// The leader also reports an uncommitted configuration, which may be lost with it (hashicorp/raft,
	// GetConfiguration). Committing a later entry commits the configuration too.
	if err := t.operate(ctx, http.MethodDelete, asked, "/v1/kv/sunder/nothing"); err != nil {
		return fmt.Errorf("remove %s: %w", m.Name, err)
	}
	if known, err = t.peer(ctx, asked, m); err == nil && known != nil {
		err = errRemovalLost
	}
	return err
}

// AddMember implements [target.MembershipChanger]. It does nothing, because the leader adds any server that joins by
// gossip.
func (t *Target) AddMember(context.Context, node.Node, node.Member) error { return nil }

var (
	errNotAdded = errors.New("the leader has not added it yet")
	errNoVote   = errors.New("it has no vote yet")
)

// PromoteMember implements [target.MembershipChanger]. It only checks, because the leader promotes healthy servers by
// itself.
func (t *Target) PromoteMember(ctx context.Context, asked node.Node, m node.Member) error {
	known, err := t.peer(ctx, asked, m)
	switch {
	case err != nil:
		return err
	case known == nil || t.forgotten(known.ID, m):
		return errNotAdded
	case !known.Voter:
		return errNoVote
	}
	return nil
}

// defaultStabilization is Consul's own default of autopilot.server_stabilization_time.
const defaultStabilization = 10 * time.Second

// PromotionDelay implements [target.PromotionDelayer]. Autopilot promotes only a server that has been healthy so long.
func (t *Target) PromotionDelay() time.Duration {
	delay, err := time.ParseDuration(t.effective().Text("autopilot.server_stabilization_time"))
	if err != nil { // it is not set, or Consul reports the mistake
		delay = defaultStabilization
	}
	return t.speed.Real(max(delay, 0))
}

// forget records that the removal of a server was requested, and forgotten reports whether it was.
func (t *Target) forget(id string, m node.Member) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.removed[m.Name] = id
}

func (t *Target) forgotten(id string, m node.Member) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.removed[m.Name] == id
}

// peer returns the Raft peer at m's address, or nil. The asked server forwards the query to the leader.
func (t *Target) peer(ctx context.Context, asked node.Node, m node.Member) (*peer, error) {
	var decoded struct{ Servers []peer }
	if _, err := get(ctx, t.status, asked.Addr(portHTTP), "/v1/operator/raft/configuration", &decoded); err != nil {
		return nil, fmt.Errorf("list peers: %w", err)
	}
	for _, p := range decoded.Servers {
		if p.Address == m.Addr[portRPC] {
			return &p, nil
		}
	}
	return nil, nil
}

// votingPeer matches the address of a voter in the text of a Raft configuration.
var votingPeer = regexp.MustCompile(`\{Suffrage:Voter ID:\S+ Address:([^\s}]+)\}`)

// Voters implements [target.VoterReporter]. It returns nil if the settings let only sunder change the voters.
func (t *Target) Voters(node string) (voters []string) {
	configuration, ok := t.peers.Load(node)
	if !ok || t.RaftWire().AllVote {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range votingPeer.FindAllStringSubmatch(configuration.(string), -1) {
		name, known := t.names[m[1]]
		if !known {
			return nil
		}
		voters = append(voters, name)
	}
	return voters
}
