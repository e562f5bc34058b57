package consul

import (
	"context"
	"io"
	"net/http"
	"os"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
)

// RestoreTools implements [target.Restorable]. Consul needs none.
func (*Target) RestoreTools() []programs.Recipe { return nil }

// Save implements [target.Restorable] like 'consul snapshot save', which asks a confirmed leader.
func (t *Target) Save(ctx context.Context, n node.Node, w io.Writer) error {
	return t.exchange(ctx, http.MethodGet, n, "/v1/snapshot", nil, w)
}

// RestoreDisk implements [target.Restorable]. Consul is restored into a new cluster that runs.
func (*Target) RestoreDisk(context.Context, string, node.Placement) error { return nil }

// RestoreCluster implements [target.Restorable] like 'consul snapshot restore'.
func (t *Target) RestoreCluster(ctx context.Context, snapshot string, n node.Node) error {
	file, err := os.Open(snapshot)
	if err != nil {
		return err
	}
	defer file.Close()
	return t.exchange(ctx, http.MethodPut, n, "/v1/snapshot", file, io.Discard)
}
