package etcd

import (
	"context"
	"fmt"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/sunder-dev/sunder/harness/node"
)

// SetQuotaAlarm raises or clears a NOSPACE alarm through a member, with the request that etcd itself proposes when a
// database exceeds its quota. The cluster refuses puts and lease grants while any such alarm is raised; id tells the
// alarms apart. It returns nil once the member has applied the change.
func (t *Target) SetQuotaAlarm(ctx context.Context, n node.Node, id uint64, raised bool) error {
	c, err := t.maintenance(n)
	if err != nil {
		return err
	}
	action := etcdserverpb.AlarmRequest_DEACTIVATE
	if raised {
		action = etcdserverpb.AlarmRequest_ACTIVATE
	}
	request := &etcdserverpb.AlarmRequest{Action: action, MemberID: id, Alarm: etcdserverpb.AlarmType_NOSPACE}
	if _, err := c.Alarm(ctx, request); err != nil {
		return fmt.Errorf("%s the NOSPACE alarm: %w", action, err)
	}
	return nil
}
