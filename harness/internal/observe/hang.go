package observe

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
	"github.com/sunder-dev/sunder/harness/internal/stacks"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
)

const (
	// dumpTimeout leaves a debugger time to load its symbols.
	dumpTimeout = 30 * time.Second
	// liveDumpTimeout limits the wait for a process that may be too stuck to answer.
	liveDumpTimeout = 5 * time.Second
	// maxDumpText limits what the history has of a dump in an unknown format.
	maxDumpText = 16 << 10
)

// RecordHang records what each node is doing, unless all members have recovered or an earlier hang is on record. The
// whole dumps go into the run directory. Nodes may exit, so nothing may call them afterwards.
func (o *Observer) RecordHang(ctx context.Context, cluster *control.Cluster, dir string) {
	hangs := o.outage.hangs(cluster.Members())
	if hangs == nil || o.dumped.Swap(true) {
		return
	}
	o.Retire() // the end of a slow dump, or a node's reaction to that of another, is not the target's failure
	ctx, cancel := context.WithTimeout(ctx, dumpTimeout)
	defer cancel()
	dumps := cluster.DumpStacks(ctx)
	for _, name := range cluster.Nodes() {
		o.recordDump(name, hangs[name], dumps[name], cluster.Members(), dir)
	}
}

// RecordLiveHang is like [Observer.RecordHang] for members that have just failed a probe, but leaves them running. If
// they cannot all show their stacks in that way, it records nothing, and they are dumped at the end of the run.
func (o *Observer) RecordLiveHang(ctx context.Context, cluster *control.Cluster, members []string, dir string) {
	ctx, cancel := context.WithTimeout(ctx, liveDumpTimeout)
	defer cancel()
	texts, err := cluster.LiveStacks(ctx, members)
	if err != nil || o.dumped.Swap(true) {
		return
	}
	hangs := o.outage.hangs(members)
	for _, name := range members {
		o.recordDump(name, hangs[name], control.StackDump{Text: texts[name]}, members, dir)
	}
}

// recordDump marks the stacks of calls that time out at any of the members, because a member may forward a call.
func (o *Observer) recordDump(name string, hang history.Hang, dump control.StackDump, members []string, dir string) {
	err := dump.Err
	dump.Text = secret.Mask(dump.Text)
	if len(dump.Text) > 0 {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, history.DumpFile(name)), dump.Text, 0o644))
	} else if err == nil {
		err = errors.New("it printed nothing")
	}

	var words []string
	if locator, ok := o.target.(target.OperationLocator); ok {
		words = o.outage.hungFunctions(locator.OperationFunctions(), members)
	}
	if hang.Stacks = stacks.Parse(dump.Text, words...); len(hang.Stacks) == 0 {
		hang.Text = foreign.Clip(string(dump.Text), maxDumpText)
	}
	if err != nil {
		hang.Err = foreign.Clip(err.Error(), nodelog.MaxQuoted)
	}
	o.record.Observed(name, history.FHang, Encode(hang))
}
