package nodeagent

import (
	"context"
	"errors"

	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/node"
)

// DumpRequest is the argument of [Service.Dump].
type DumpRequest struct {
	Context ContextID
	Dump    node.Dump
}

// DumpResult has the error as a field, because net/rpc drops the result of a call that fails.
type DumpResult struct {
	Text []byte
	Err  string
}

// Dump implements [node.Dumper].
func (n *Node) Dump(ctx context.Context, d node.Dump) ([]byte, error) {
	conn := n.agent()
	id, stop := conn.share(ctx)
	defer stop()
	r, err := Call[DumpResult](ctx, conn, "Node.Dump", DumpRequest{id, d})
	if r.Err != "" {
		err = errors.New(r.Err)
	}
	return r.Text, err
}

// Dump serves [Node.Dump].
func (s *Service) Dump(r DumpRequest, result *DumpResult) error {
	return s.within(r.Context, func(n *nodehost.Node, ctx context.Context) (err error) {
		if result.Text, err = n.Dump(ctx, r.Dump); err != nil {
			result.Err = err.Error()
		}
		return nil
	})
}

// LiveStacks calls [nodehost.Node.LiveStacks].
func (n *Node) LiveStacks(ctx context.Context) ([]byte, error) {
	return ask[[]byte](ctx, n, "Node.LiveStacks")
}

// LiveStacks serves [Node.LiveStacks].
func (s *Service) LiveStacks(id ContextID, text *[]byte) error {
	return s.within(id, func(n *nodehost.Node, ctx context.Context) (err error) {
		*text, err = n.LiveStacks(ctx)
		return err
	})
}
