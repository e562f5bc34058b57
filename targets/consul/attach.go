package consul

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Identify implements [target.Attachable]. Consul has no cluster ID, so that is the name of the datacenter and a hash
// of the IDs of its voters.
func (t *Target) Identify(ctx context.Context, n node.Node) (id target.Identity, err error) {
	var self struct {
		Config struct {
			Datacenter, NodeID string
			Server             bool
		}
	}
	if _, err := get(ctx, t.status, n.Addr(portHTTP), "/v1/agent/self", &self); err != nil {
		return id, err
	}
	if !self.Config.Server {
		return id, fmt.Errorf("it is a client agent, which may repeat requests; name a server (%w)", target.ErrPermanent)
	}
	var raft struct{ Servers []peer }
	if _, err := get(ctx, t.status, n.Addr(portHTTP), "/v1/operator/raft/configuration", &raft); err != nil {
		return id, err
	}
	var voters []string
	for _, p := range raft.Servers {
		if p.Voter {
			voters = append(voters, p.ID)
		}
	}
	slices.Sort(voters)
	sum := sha256.Sum256(fmt.Append(nil, voters))
	return target.Identity{
		Cluster: fmt.Sprintf("%s/%x", self.Config.Datacenter, sum[:8]), Member: self.Config.NodeID, Voters: len(voters),
	}, nil
}

// holder returns a key, or the zero entry.
func (c *nodeClient) holder(ctx context.Context, key string) (entry, error) {
	var entries []entry
	_, err := get(ctx, c.http, c.base, path(key)+"?consistent", &entries)
	return append(entries, entry{})[0], err
}

// Reserve implements [target.Attachable] with a session, which Consul keeps for one to two times its TTL.
func (t *Target) Reserve(ctx context.Context, n node.Node, key, owner string) (holder string, err error) {
	c := t.client(n, t.status)
	held, err := c.holder(ctx, key)
	switch {
	case err != nil:
		return "", err
	case held.Key != "" && string(held.Value) == owner:
		_, err = c.send(ctx, "/v1/session/renew/"+url.PathEscape(held.Session), "")
		fallthrough
	case held.Key != "":
		return string(held.Value), err
	}
	output, err := c.send(ctx, "/v1/session/create",
		`{"Name": "sunder", "TTL": "60s", "Behavior": "delete", "LockDelay": "0s", "NodeChecks": []}`)
	var session struct{ ID string }
	if err == nil {
		err = json.Unmarshal(output, &session)
	}
	if err == nil {
		_, err = c.put(ctx, path(key)+"?acquire="+url.QueryEscape(session.ID), owner)
	}
	if err == nil {
		held, err = c.holder(ctx, key)
	}
	return string(held.Value), err
}

// Release implements [target.Attachable]. The key goes with its session.
func (t *Target) Release(ctx context.Context, n node.Node, key, owner string) error {
	c := t.client(n, t.status)
	held, err := c.holder(ctx, key)
	if err == nil && string(held.Value) == owner {
		_, err = c.send(ctx, "/v1/session/destroy/"+url.PathEscape(held.Session), "")
	}
	return err
}

// HasPrefix implements [target.Attachable].
func (t *Target) HasPrefix(ctx context.Context, n node.Node, prefix string) (bool, error) {
	var keys []string
	_, err := get(ctx, t.status, n.Addr(portHTTP), path(prefix)+"?keys&consistent", &keys)
	return len(keys) > 0, err
}

// DeletePrefix implements [target.Attachable].
func (t *Target) DeletePrefix(ctx context.Context, n node.Node, prefix string) error {
	return t.operate(ctx, http.MethodDelete, n, path(prefix)+"?recurse")
}
