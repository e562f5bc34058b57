package consul

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Operate implements [target.Operator] like 'consul operator raft transfer-leader' and 'consul snapshot save'.
func (t *Target) Operate(ctx context.Context, n node.Node, what capability.Name) error {
	switch what {
	case capability.MoveLeader: // a follower forwards it to the leader
		return t.operate(ctx, http.MethodPost, n, "/v1/operator/raft/transfer-leader")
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
	return t.operate(ctx, http.MethodPost, leader, "/v1/operator/raft/transfer-leader?id="+nodeID(to.Name, to.Incarnation))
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
		said, _ := io.ReadAll(io.LimitReader(response.Body, 200)) // a partial body will do for the error
		err := fmt.Errorf("%s: %q", response.Status, said)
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
