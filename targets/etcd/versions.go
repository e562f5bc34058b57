package etcd

import (
	"context"
	"fmt"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/sunder-dev/sunder/harness"
)

// setOthers sets the versions with which members may be restarted. Members may differ by one minor version, and one
// that is older than the cluster does not start (etcd's documentation, "Upgrading etcd clusters and applications").
func (t *Target) setOthers(others []string) error {
	own, err := parse(t.Version)
	if err != nil {
		return err
	}
	for _, other := range others {
		v, err := parse(other)
		if err != nil {
			return err
		}
		if v.minor < own.minor || v.minor > own.minor+1 {
			return fmt.Errorf("a cluster of %s cannot run %s: other versions must have the same "+
				"minor version or the next", t.Version, other)
		}
	}
	t.Others = others
	return nil
}

// VersionOf implements [harness.VersionTeller].
func (t *Target) VersionOf(ctx context.Context, n harness.Node) (string, error) {
	c, err := t.maintenance(n)
	if err != nil {
		return "", err
	}
	s, err := c.Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return "", err
	}
	return "v" + s.Version, nil
}
