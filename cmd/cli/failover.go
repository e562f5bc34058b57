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
	cmd.Long = `Kill, pause, isolate and gracefully restart the leader, three times each. Each
fault lasts until there is a new leader, and the run until all are done. etcd
and Consul keep their stock timeouts, unless you give your own, or other faults.`
	cmd.Example = `  sunder failover --target etcd
  sunder failover --target consul --server-config /etc/consul.d
  sunder failover --target etcd --threshold 'failover.max<3s'
  sunder failover --target etcd --nemesis failover:25    # 25 rounds`
	cmdline.SetDefaults(cmd, map[string]string{"profile": spec.ProfileFailover})
	return cmd
}
