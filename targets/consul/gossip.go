package consul

import (
	"context"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
)

// joinTimeout limits a request to join a server, which a fault may have made unreachable.
const joinTimeout = 200 * time.Millisecond

// statusAlive is the status of a gossip member that is not failed or leaving.
const statusAlive = 1

// leaderNotInGossip is the error of a server that follows a Raft leader which its gossip has declared failed.
const leaderNotInGossip = "Raft leader not found in server lookup mapping"

// gossipRecovery is how long that may last after a partition of a few seconds. Serf retries a failed member every 30 s,
// but only by chance while most are alive. The sure remedy is memberlist's full exchange with a live member, which also
// comes every 30 s, but first up to 60 s after the server's start. The rest is for the news to spread.
const gossipRecovery = 75 * time.Second

// RecoversWithin tells a probe how long a correct server may keep giving this error. The probe waits, instead of
// joining the servers, so that it still finds gossip that never recovers.
func (e statusError) RecoversWithin() time.Duration {
	if strings.HasPrefix(e.message, leaderNotInGossip) {
		return gossipRecovery
	}
	return 0
}

// rejoinGossip does what 'consul join' does, for each server that n's gossip pool lacks. A server stops its retry_join
// at the first success, so servers that start during a partition can form separate pools for good. They then agree on a
// leader, but cannot forward calls to it.
func (t *Target) rejoinGossip(ctx context.Context, n node.Node) error {
	var pool []struct {
		Name, Addr   string
		Port, Status int
	}
	if _, err := get(ctx, t.status, n.Addr(portHTTP), "/v1/agent/members", &pool); err != nil {
		return err
	}
	t.mu.Lock()
	missing := maps.Clone(t.gossipers)
	for _, m := range pool {
		if m.Name == n.Name() {
			t.gossipers[m.Name] = net.JoinHostPort(m.Addr, strconv.Itoa(m.Port))
		}
		if m.Status == statusAlive {
			delete(missing, m.Name)
		}
	}
	t.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	for _, addr := range slices.Sorted(maps.Values(missing)) {
		_ = t.operate(ctx, http.MethodPut, n, "/v1/agent/join/"+addr) // that server may be down, or no longer a member
	}
	return nil
}
