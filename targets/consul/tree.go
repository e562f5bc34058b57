package consul

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history/kvtree"
	"github.com/sunder-dev/sunder/harness/target"
)

// Consul's default limits.
const (
	maxValueBytes = 512 << 10
	maxTxnOps     = 128
)

// Tree sends a request of the tree workload, with its keys under root.
func (c *nodeClient) Tree(ctx context.Context, root string, r kvtree.Request) (a kvtree.Answer, err error) {
	switch op := r.Ops[0]; {
	case r.Txn:
		a, err = c.treeTxn(ctx, root, r)
	case op.Verb == kvtree.CreateSession:
		a, err = c.treeSession(ctx, op, r.Flaw)
	case op.Verb == kvtree.DestroySession:
		err = c.destroyAndConfirm(ctx, op.Session)
	case op.Verb.Writes():
		a, err = c.treeWrite(ctx, root, op, r.Flaw)
	default:
		a, err = c.treeRead(ctx, root, r)
	}
	var status statusError
	if errors.As(err, &status) && (status.code == http.StatusBadRequest ||
		status.code == http.StatusRequestEntityTooLarge || strings.Contains(status.message, "Invalid Behavior setting")) {
		return kvtree.Answer{Rejected: true}, nil
	}
	return a, err
}

// relative converts an entry for the history, with its key relative to root.
func (e entry) relative(root string) kvtree.Entry {
	return kvtree.Entry{
		Key: strings.TrimPrefix(e.Key, root), Value: string(e.Value), Flags: e.Flags, Session: e.Session,
		Locks: e.LockIndex, Create: e.CreateIndex, Modify: e.ModifyIndex,
	}
}

func (c *nodeClient) treeRead(ctx context.Context, root string, r kvtree.Request) (a kvtree.Answer, err error) {
	op := r.Ops[0]
	query := c.readQuery(r.After, time.Duration(r.Patience)*time.Millisecond)
	var entries []entry
	var into any = &entries
	switch op.Verb {
	case kvtree.GetTree:
		query.Set("recurse", "")
	case kvtree.Keys:
		query.Set("keys", "")
		query.Set("separator", op.Separator)
		into = &a.Keys
	}
	a.Index, err = get(ctx, c.http, c.base, path(root+op.Key)+"?"+query.Encode(), into)
	for _, e := range entries {
		a.Entries = append(a.Entries, e.relative(root))
	}
	for i, key := range a.Keys {
		a.Keys[i] = strings.TrimPrefix(key, root)
	}
	return a, err
}

func (c *nodeClient) treeWrite(
	ctx context.Context, root string, op kvtree.Op, flaw kvtree.Flaw,
) (kvtree.Answer, error) {
	method, query := http.MethodPut, url.Values{}
	if op.Flags != 0 {
		query.Set("flags", strconv.FormatUint(op.Flags, 10))
	}
	switch op.Verb {
	case kvtree.CAS, kvtree.DeleteCAS:
		query.Set("cas", strconv.FormatUint(op.Index, 10))
	case kvtree.Lock:
		query.Set("acquire", op.Session)
	case kvtree.Unlock:
		query.Set("release", op.Session)
	case kvtree.DeleteTree:
		query.Set("recurse", "")
	}
	if op.Verb == kvtree.Delete || op.Verb == kvtree.DeleteCAS || op.Verb == kvtree.DeleteTree {
		method = http.MethodDelete
	}
	switch flaw {
	case kvtree.ConflictingOptions:
		query.Set("cas", "0")
		query.Set("release", "")
	case kvtree.OversizedValue:
		op.Value += strings.Repeat(".", maxValueBytes+1-len(op.Value))
	}
	output, err := c.request(ctx, method, path(root+op.Key)+"?"+query.Encode(), op.Value)
	refused := kvtree.Answer{Failed: []int{0}}
	if err != nil {
		if isInvalidSession(err) {
			return refused, nil
		}
		return kvtree.Answer{}, err
	}
	done, err := strconv.ParseBool(strings.TrimSpace(string(output)))
	if err == nil && !done {
		return refused, nil
	}
	return kvtree.Answer{}, err
}

func (c *nodeClient) treeTxn(ctx context.Context, root string, r kvtree.Request) (a kvtree.Answer, err error) {
	var ops []operation
	for _, op := range r.Ops {
		ops = append(ops, operation{kvOperation{
			Verb: string(op.Verb), Key: root + op.Key, Value: []byte(op.Value), Index: op.Index, Flags: op.Flags,
			Session: op.Session,
		}})
	}
	switch r.Flaw {
	case kvtree.TooManyOps:
		ops = slices.Repeat(ops[:1], maxTxnOps+1)
	case kvtree.MissingKey:
		ops = append(ops, operation{kvOperation{Verb: string(kvtree.Set)}})
	case kvtree.UnknownVerb:
		ops = append(ops, operation{kvOperation{Verb: "unknown", Key: root}})
	}
	body, err := json.Marshal(ops)
	if err != nil {
		return a, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	output, err := c.send(ctx, "/v1/txn"+c.read, string(body))
	var status statusError
	if errors.As(err, &status) && status.code == http.StatusConflict {
		output = []byte(status.message)
	} else if err != nil {
		return a, err
	}
	var answer struct {
		Results []struct{ KV entry }
		Errors  []struct {
			OpIndex int
			What    string
		}
	}
	if err := json.Unmarshal(output, &answer); err != nil {
		return a, fmt.Errorf("answer to /v1/txn: %w", err)
	}
	for _, result := range answer.Results {
		a.Entries = append(a.Entries, result.KV.relative(root))
	}
	for _, e := range answer.Errors {
		if r.Flaw != "" && e.OpIndex >= len(r.Ops) {
			return kvtree.Answer{Rejected: true}, nil
		}
		a.Failed, a.Delayed = append(a.Failed, e.OpIndex), a.Delayed || strings.HasSuffix(e.What, "due to lock delay")
	}
	return a, nil
}

// treeSession creates a session without a TTL, so that only a client ends it.
func (c *nodeClient) treeSession(ctx context.Context, op kvtree.Op, flaw kvtree.Flaw) (kvtree.Answer, error) {
	delay := c.speed.Fast(time.Duration(op.LockDelay) * time.Millisecond)
	s := sessionRequest{Behavior: "release", LockDelay: fmt.Sprint(delay.Milliseconds(), "ms")}
	switch {
	case flaw == kvtree.UnknownBehavior:
		s.Behavior = "unknown"
	case op.Deletes:
		s.Behavior = "delete"
	}
	id, err := c.createSession(ctx, s)
	return kvtree.Answer{Session: id}, err
}

// destroyAndConfirm ends a session. A leader that does not find the session acknowledges without a quorum, and a
// deposed or new leader may miss it. The outcome is therefore known only once a consistent read finds no session.
func (c *nodeClient) destroyAndConfirm(ctx context.Context, id string) error {
	if _, err := c.send(ctx, "/v1/session/destroy/"+url.PathEscape(id), ""); err != nil {
		return err
	}
	var left []struct{ ID string }
	if _, err := get(ctx, c.http, c.base, "/v1/session/info/"+url.PathEscape(id)+"?consistent", &left); err != nil {
		return errors.New("confirm the end of a session: " + err.Error()) // not wrapped, because the write may have applied
	}
	if len(left) > 0 {
		return errors.New("the session still exists after its destruction was acknowledged")
	}
	return nil
}
