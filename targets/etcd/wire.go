package etcd

import (
	"strconv"

	"github.com/sunder-dev/sunder/harness/target"
)

// RaftWire implements [target.Tappable].
func (t *Target) RaftWire() target.RaftWire {
	// A configuration file replaces all flags, so nothing is known about syncs then.
	unknown := t.config == nil && t.setting("config-file") != ""
	ownWAL := t.config == nil && t.setting("wal-dir")+t.setting("data-dir") != ""
	noSync, _ := strconv.ParseBool(t.setting("unsafe-no-fsync")) // etcd refuses to start with any other value
	return target.RaftWire{Protocol: target.EtcdRaft, NoSync: noSync || ownWAL || unknown, AllVote: !unknown}
}
