package cli

import (
	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
)

func newFailoverCommand(a app) *cobra.Command {
	f := &runFlags{app: a}
	cmd := a.newRun(f)
	cmd.Use, cmd.Short = "failover", "Measure how long a cluster takes to replace its leader"
	cmd.Long = `Kill, pause, isolate and gracefully restart the leader of five nodes, split it
off with one follower, and hang its disk, three times each. Each fault lasts
until there is a new leader, and the run until all are done. A hung disk is
healed after five election timeouts without one, and needs --disk-faults in
containers. etcd and Consul keep their stock timeouts with any faults, unless
you give your own.`
	cmd.Example = `  sunder failover --target etcd
  sunder failover --target consul --server-config /etc/consul.d
  sunder failover --target etcd --threshold 'failover.max<3s'
  sunder failover --target etcd --nemesis failover:25    # 25 rounds`
	cmdline.SetDefaults(cmd, map[string]string{"profile": spec.ProfileFailover})
	return cmd
}
