package consul

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// An aclUser is a token with a policy of the same name. It may always read its marker, and sometimes its resource.
type aclUser struct{ name, accessor, token, policy string }

func (u aclUser) marker() string   { return u.name + "/marker" }
func (u aclUser) resource() string { return u.name + "/resource" }

// rules returns the request that sets the user's policy.
func (u aclUser) rules(allowed bool) string {
	policy := map[bool]string{true: "read", false: "deny"}[allowed]
	rules := fmt.Sprintf(`key %q { policy = "read" } key %q { policy = %q }`, u.marker(), u.resource(), policy)
	body, _ := json.Marshal(map[string]string{"Name": u.name, "Rules": rules}) // strings always marshal
	return string(body)
}

// user returns a user, and creates what it lacks. No step changes a policy that exists.
func (c *nodeClient) user(ctx context.Context, number int) (u aclUser, err error) {
	if known, ok := c.users.Load(number); ok {
		return known.(aclUser), nil
	}
	u = aclUser{name: "sunder-user-" + strconv.Itoa(number)}
	u.accessor, u.token = nodeID(u.name, 0), nodeID(u.name+c.secret, 0)
	if _, err := c.put(ctx, path(u.resource()), "secret"); err != nil {
		return u, err
	}
	if _, err := c.send(ctx, "/v1/acl/policy", u.rules(false)); err != nil && !exists(err) {
		return u, err
	}
	var policy struct{ ID string }
	if _, err := get(ctx, c.http, c.base, "/v1/acl/policy/name/"+u.name+"?consistent", &policy); err != nil {
		return u, err
	}
	u.policy = policy.ID
	if u.policy == "" {
		return u, errors.New("its policy is not there yet")
	}
	token := fmt.Sprintf(`{"AccessorID": %q, "SecretID": %q, "Policies": [{"ID": %q}]}`, u.accessor, u.token, u.policy)
	if _, err := c.send(ctx, "/v1/acl/token", token); err != nil && !exists(err) {
		return u, err
	}
	c.users.Store(number, u)
	return u, nil
}

// exists reports whether an error says that a policy or a token has been created before.
func exists(err error) bool {
	return strings.Contains(err.Error(), "already exists") || strings.Contains(err.Error(), "already in use")
}

// Permit replaces the rules of a user's policy.
func (c *nodeClient) Permit(ctx context.Context, user int, allowed bool) error {
	u, err := c.user(ctx, user)
	if err != nil {
		return fmt.Errorf("create %s: %w: %w", u.name, err, target.ErrNotApplied) // a new user may not read
	}
	_, err = c.send(ctx, "/v1/acl/policy/"+url.PathEscape(u.policy), u.rules(allowed))
	return err
}

// Try lists a user's keys as that user, from the server's own state. Consul resolves a token without a quorum, and
// before it reads. Try therefore commits a marker, and uses the second of two listings that show it.
func (c *nodeClient) Try(ctx context.Context, user int) (allowed bool, err error) {
	u, err := c.user(ctx, user)
	if err != nil {
		return false, err
	}
	fresh := []byte(rand.Text()) // a write of the same value would keep the marker's index
	written, err := c.txn(ctx, "", []operation{{kvOperation{Verb: "set", Key: u.marker(), Value: fresh}}})
	if err != nil {
		return false, err
	}
	marked := func(e entry) bool { return e.Key == u.marker() && e.ModifyIndex >= newest(written).Version }
	for seen := false; ; {
		var visible []entry
		_, err := get(withToken(ctx, u.token), c.http, c.base, "/v1/kv/"+u.name+"/?recurse&stale", &visible)
		switch before := seen; {
		case err != nil:
			return false, err
		case !slices.ContainsFunc(visible, marked):
			seen = false
		case before:
			return slices.ContainsFunc(visible, func(e entry) bool { return e.Key == u.resource() }), nil
		default:
			seen = true
			continue
		}
		if !wait.Sleep(ctx, 5*time.Millisecond) {
			return false, fmt.Errorf("the server has not caught up: %w", ctx.Err())
		}
	}
}
