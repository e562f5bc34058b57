package consul

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// sessionNode is the catalog node that owns the workloads' sessions. A session ends when its node is deregistered,
// whatever its TTL, and a new leader deregisters servers that it has not yet seen in gossip. It ignores a node without
// a serf check, such as this one (agent/consul/leader.go, reconcileReaped).
const sessionNode = "sunder-leases"

// sessionRequest is the request for a session. It uses no health checks, so that only its TTL or a client ends it.
type sessionRequest struct {
	Node, TTL, Behavior, LockDelay string
	NodeChecks                     []string
}

// leaseName identifies a lease of the workload.
type leaseName struct {
	key   string
	value uint64
}

// sessionIDs remembers the session of each lease, as an application does. The zero value is empty.
type sessionIDs struct {
	mu  sync.Mutex
	ids map[leaseName]string
}

func (s *sessionIDs) get(l leaseName) (id string, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	id, ok = s.ids[l]
	return id, ok
}

func (s *sessionIDs) set(l leaseName, id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ids == nil {
		s.ids = map[leaseName]string{}
	}
	s.ids[l] = id
}

func (s *sessionIDs) forget(l leaseName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.ids, l)
}

// Grant creates a session and acquires the key with it, unless another session holds the key. Consul documents that a
// session expires between one and two TTLs after its last renewal.
func (c *nodeClient) Grant(ctx context.Context, key string, value uint64, ttl time.Duration) (time.Duration, error) {
	id, err := c.createSession(ctx, sessionRequest{TTL: c.speed.Fast(ttl).String(), Behavior: "delete", LockDelay: "0s"})
	if err != nil {
		return 0, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // a session alone sets no key
	}
	name := leaseName{key, value}
	c.sessions.set(name, id) // before another client can read the key
	set, err := c.put(ctx, path(key)+"?acquire="+url.QueryEscape(id), strconv.FormatUint(value, 10))
	switch {
	case err != nil && isInvalidSession(err):
		// Proof: this error comes before any write (kvs_endpoint.go, state/kvs.go).
		err = target.Refusal{Reason: history.Gone}
	case err == nil && !set:
		// Proof: another session holds the key, so nothing was written. The new session stays unused.
		err = target.Refusal{Reason: history.Taken}
	case err == nil:
		return ttl, nil
	}
	if errors.Is(err, target.ErrNotApplied) {
		c.sessions.forget(name)
	}
	return 0, err
}

// createSession returns the ID of a new session. It registers [sessionNode] if the cluster does not have it yet.
func (c *nodeClient) createSession(ctx context.Context, s sessionRequest) (string, error) {
	s.Node, s.NodeChecks = sessionNode, []string{}
	body, err := json.Marshal(s)
	if err != nil {
		return "", fmt.Errorf("request for a session: %w", err)
	}
	output, err := c.send(ctx, "/v1/session/create", string(body))
	if err != nil && strings.Contains(err.Error(), "Missing node registration") {
		// The catalog requires an address. Nothing connects to it.
		if _, err := c.send(ctx, "/v1/catalog/register", `{"Node":"`+sessionNode+`","Address":"127.0.0.1"}`); err != nil {
			return "", fmt.Errorf("register node %s: %w", sessionNode, err)
		}
		output, err = c.send(ctx, "/v1/session/create", string(body))
	}
	if err != nil {
		return "", err
	}
	var made struct{ ID string }
	if err := json.Unmarshal(output, &made); err != nil || made.ID == "" {
		return "", fmt.Errorf("answer to /v1/session/create: %w", errors.Join(err, errors.New("it names no session")))
	}
	return made.ID, nil
}

// KeepAlive renews a lease's session by its remembered ID. Consul does not confirm leadership for a renewal, and a
// preceding consistent read would hide that. The ID is therefore read only for a lease that another process created.
func (c *nodeClient) KeepAlive(
	ctx context.Context, key string, value uint64, ttl time.Duration,
) (time.Duration, error) {
	session, ok := c.sessions.get(leaseName{key, value})
	if !ok {
		var err error
		if session, err = c.session(ctx, key, value); err != nil {
			return 0, err
		}
	}
	if _, err := c.send(ctx, "/v1/session/renew/"+url.PathEscape(session), ""); err != nil {
		if isNoSession(err) {
			return 0, target.Refusal{Reason: history.Gone}
		}
		return 0, err
	}
	return ttl, nil
}

// Revoke destroys the session that holds a key. It reads the key first, because Consul also acknowledges the
// destruction of a session that it does not find.
func (c *nodeClient) Revoke(ctx context.Context, key string, value uint64) error {
	session, err := c.session(ctx, key, value)
	if err != nil {
		return err
	}
	_, err = c.send(ctx, "/v1/session/destroy/"+url.PathEscape(session), "")
	return err
}

// session returns the session that holds a key with the given value. It only reads, so its errors are definite.
func (c *nodeClient) session(ctx context.Context, key string, value uint64) (string, error) {
	var entries []struct {
		Session string
		Value   []byte
	}
	if _, err := get(ctx, c.http, c.base, path(key)+"?"+string(Consistent), &entries); err != nil {
		return "", fmt.Errorf("%w: %w", err, target.ErrNotApplied)
	}
	if len(entries) == 0 || entries[0].Session == "" || string(entries[0].Value) != strconv.FormatUint(value, 10) {
		return "", target.Refusal{Reason: history.Gone}
	}
	return entries[0].Session, nil
}

// isNoSession reports whether err is the leader's response for an unknown session.
func isNoSession(err error) bool { return strings.Contains(err.Error(), "Session id '") }

// isInvalidSession reports whether an error says that a lock was refused because its session does not exist.
func isInvalidSession(err error) bool { return strings.Contains(err.Error(), "invalid session") }
