package consul

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Operate implements [target.Operator] like 'consul operator raft transfer-leader' and 'consul snapshot save'.
func (t *Target) Operate(ctx context.Context, n node.Node, what capability.Name) error {
	switch what {
	case capability.MoveLeader: // a follower forwards it to the leader
		return t.transfer(ctx, n, "")
	case capability.LargeEntry:
		return t.idleEntries(ctx, n, valuesPerSegment, largeValue)
	case capability.SmallEntry:
		return t.idleEntries(ctx, n, 1, 1)
	case capability.SaveSnapshot:
		err := t.operate(ctx, http.MethodGet, n, "/v1/snapshot?stale")
		if err != nil { // a snapshot changes nothing, so any error is a definite failure
			err = fmt.Errorf("%w: %w", err, target.ErrNotApplied)
		}
		return err
	}
	return fmt.Errorf("%s: %w", what, target.ErrNotApplied) // nothing was sent
}

// MoveLeaderTo implements [target.LeaderMover].
func (t *Target) MoveLeaderTo(ctx context.Context, leader node.Node, to node.Member) error {
	return t.transfer(ctx, leader, "?id="+nodeID(to.Name, to.Incarnation))
}

// transferRefused matches the errors with which no transfer has begun (rpc.go: ForwardGRPC; hashicorp/raft's raft.go).
var transferRefused = regexp.MustCompile(
	`No cluster leader|node is not the leader|transfer in progress|cannot transfer leadership to itself|cannot find peer`)

func (t *Target) transfer(ctx context.Context, n node.Node, query string) error {
	err := t.operate(ctx, http.MethodPost, n, "/v1/operator/raft/transfer-leader"+query)
	if err != nil && transferRefused.MatchString(err.Error()) {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied)
	}
	return err
}

// largeValue is below the default limit of a value, 512 KiB. Three of them fill a segment of raft-wal that has 1 MiB.
const largeValue, valuesPerSegment = 360 << 10, 3

// idleEntries commits writes that change nothing, because their key does not have the index that they expect.
func (t *Target) idleEntries(ctx context.Context, n node.Node, count, size int) error {
	value := make([]byte, size)
	for range count {
		err := t.exchange(ctx, http.MethodPut, n, "/v1/kv/sunder-large-entry?cas=1", bytes.NewReader(value), io.Discard)
		if err != nil {
			return err
		}
	}
	return nil
}

// ballastKeys of largeValue bytes exceed hashicorp/raft's buffers of 256 KiB, and the initial ones of a socket.
const ballastKeys = 6

// SetBallast implements [target.BallastStorer].
func (t *Target) SetBallast(ctx context.Context, n node.Node, stored bool) error {
	const prefix = "/v1/kv/sunder-ballast/"
	if !stored {
		return t.operate(ctx, http.MethodDelete, n, prefix+"?recurse")
	}
	value := make([]byte, largeValue)
	for i := range ballastKeys {
		if err := t.exchange(ctx, http.MethodPut, n, fmt.Sprint(prefix, i), bytes.NewReader(value), io.Discard); err != nil {
			return err
		}
	}
	return nil
}

// operate sends one request and discards the response body.
func (t *Target) operate(ctx context.Context, method string, n node.Node, path string) error {
	return t.exchange(ctx, method, n, path, nil, io.Discard)
}

// exchange sends one request, and copies the response body to w.
func (t *Target) exchange(
	ctx context.Context, method string, n node.Node, path string, body io.Reader, w io.Writer,
) error {
	r, err := http.NewRequestWithContext(ctx, method, "http://"+n.Addr(portHTTP)+path, body)
	if err != nil {
		return err
	}
	response, err := target.DoHTTP(t.status, r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		output, _ := io.ReadAll(io.LimitReader(response.Body, 200)) // a partial body will do for the error
		err := fmt.Errorf("%s: %q", response.Status, output)
		if response.StatusCode == http.StatusNotFound || response.StatusCode == http.StatusMethodNotAllowed {
			return fmt.Errorf("%w: %w", err, target.ErrNotApplied) // versions before 1.15 do not have it
		}
		return err
	}
	if _, err := io.Copy(w, io.LimitReader(response.Body, maxAnswer)); err != nil {
		return errors.New("the response was truncated: " + err.Error())
	}
	return nil
}
