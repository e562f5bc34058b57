package attach

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/nemesis"
)

// Name is the fleet's name in the catalogue, and that of its option.
const Name = "attach"

// FileFact names the absolute path of the file among the facts of a run.
const FileFact = "attach_file"

// Entry is the fleet in a catalogue.
func Entry() provider.Entry {
	return provider.Entry{
		About:  "an etcd or Consul cluster that already runs; faults come from your commands",
		Can:    []capability.Name{capability.NodeKill, capability.NodePause},
		Weight: 5, MembersOnly: true, Explicit: true,
		New: func(flags *flag.FlagSet) provider.Options {
			o := &options{}
			flags.StringVar(&o.path, Name, "", "test the running cluster that this `file` describes")
			return o
		},
	}
}

// options are the fleet's options, and implement [spec.Mode].
type options struct {
	path   string
	file   *File
	target string  // its name
	tenant *tenant // set by Restrict
}

var _ provider.DefaultsProvider = (*options)(nil)

var _ spec.Mode = (*options)(nil)

// defaultRate is the calls per second, low enough for a cluster that has other work.
const defaultRate = 50

// Implied returns cautious defaults, if a file is named.
func (o *options) Implied(fixed bool, nodes int) (settings map[string]string, err error) {
	if o.path == "" {
		return nil, nil
	}
	if o.file, err = Read(o.path); err != nil {
		return nil, fmt.Errorf("--attach: %w", err)
	}
	if fixed && nodes != len(o.file.Nodes) {
		return nil, fmt.Errorf("--attach: the file has %d nodes; remove --nodes", len(o.file.Nodes))
	}
	return map[string]string{
		"fleet": Name, "nodes": strconv.Itoa(len(o.file.Nodes)), "profile": spec.ProfileFixed, "nemesis": "none",
		"rate": strconv.Itoa(defaultRate),
	}, nil
}

// Restrict replaces the target and the faults of a specification with those that the file allows.
func (o *options) Restrict(s *spec.Spec, target *spec.Target, about *history.Test) error {
	sys, ok := target.Target.(system)
	switch {
	case o.file == nil:
		return errors.New("--fleet attach needs --attach FILE; there is no default cluster")
	case !ok:
		return fmt.Errorf("--attach: %s cannot be attached to; use --target etcd or --target consul", target.Name)
	case s.Profile != spec.ProfileFixed && s.Profile != spec.ProfileFailover:
		return errors.New("--attach: nothing is randomized for a running cluster; remove --profile")
	case strings.Contains(s.Target, "@"):
		return errors.New("--attach: the cluster has its own version; remove it from --target")
	}
	for name := range strings.FieldsSeq("target-flag server-config tls auth bug speed sites restore") {
		if s.Given[name] {
			return fmt.Errorf("--%s is for clusters that sunder starts; remove it", name)
		}
	}
	o.target, o.tenant = target.Name, &tenant{logReader: sys, system: sys, file: o.file}
	target.Target, target.Versions, s.Parts.Nemeses = o.tenant, []string{""}, o.file.families()
	about.Attached = true
	about.ExternalFaults = s.Nemesis == external
	if about.ExternalFaults {
		about.Unchecked = []string{"whether any fault happened: the verdict covers only what clients saw"}
	}
	return o.checkFaults(s)
}

// checkFaults refuses a specification that would inject a fault which the user has not named. Every command that can
// attach passes it, so no default of a command, a profile or a suite reaches a running cluster.
func (o *options) checkFaults(s *spec.Spec) error {
	if s.Schedule != "" { // it names each fault
		o.tenant.losesMembers = len(o.file.Faults) > 0
		return nil
	}

	streams, _ := s.Parts.Nemeses.Parse(s.Nemesis, s.Hold, s.Rest) // Plan reports the error
	names := faultNames(s.Nemesis)
	lacksFaults := s.Profile == spec.ProfileFailover && s.Nemesis == "none" // as [options.Implied] has left it
	isGroup := slices.Contains(names, "mix") || slices.Contains(names, "deep")
	if lacksFaults || isGroup || slices.ContainsFunc(streams, func(l fault.Stream) bool { return l.Direct != nil }) {
		return fmt.Errorf("--nemesis: a running cluster gets only the faults that you name; choose from %s, or name "+
			"failover, which applies the file's kill, pause and partition to the leader",
			strings.Join(append(s.Parts.Nemeses.Names(), external), ", "))
	}

	o.tenant.losesMembers = s.Manual && len(o.file.Faults) > 0
	for _, name := range names {
		_, builtIn := nemesis.Default()[name]
		_, hasCommands := o.file.Faults[name]
		switch {
		case name == external && len(names) > 1:
			return errors.New("--nemesis: external cannot be combined with other faults")
		case builtIn && !hasCommands && !slices.Contains(reserved, name):
			return fmt.Errorf("--nemesis: %s has no commands for %s; add faults.%[2]s with do, undo and check", o.path, name)
		case hasCommands || name == "failover":
			o.tenant.losesMembers = true
		}
	}
	return nil
}

// Check implements [provider.Options].
func (o *options) Check(provider.Config) error {
	if o.tenant == nil {
		return errors.New("fleet attach needs --attach FILE")
	}
	return nil
}

// Available implements [provider.Options].
func (*options) Available(context.Context, provider.Config) error { return nil }

// Open implements [provider.Options]. It confirms the cluster's identity, and reserves it.
func (o *options) Open(ctx context.Context, c provider.Config) (node.Fleet, map[string]string, error) {
	f, err := newFleet(o.tenant)
	if err != nil {
		return nil, nil, err
	}
	if c.Say != nil {
		f.warnings = c.Say
	}
	facts, err := f.open(ctx, o.target, c.Dir)
	if err == nil {
		if err = f.startWatchdog(ctx); err != nil {
			err = fmt.Errorf("start the process that heals the cluster if sunder is killed: %w", err)
		}
	}
	if err != nil {
		return nil, nil, errors.Join(secret.MaskError(err), f.Close())
	}
	return f, facts, nil
}

// Describe prints what a test may do to the cluster.
func (o *options) Describe(w io.Writer, t *harness.Test) error {
	f := o.file
	var text strings.Builder
	fmt.Fprintf(&text, "A run would check that these members report the cluster %s:\n", foreign.Quote(f.Cluster))
	for _, name := range f.names() {
		fmt.Fprintf(&text, "  %s  %s\n", name, f.Nodes[name].Client)
	}
	fmt.Fprintf(&text, "It would hold the key %s, write at most %d bytes below %sRUN/ for %s, and then delete both.\n",
		f.Prefix+lockKey, f.MaxBytes, f.Prefix, spec.Duration(t))
	show := func(title string, texts []string) {
		fmt.Fprintf(&text, "%s:\n", title)
		for _, name := range f.names() {
			args, _ := f.command(texts, name) // Read has validated it
			for i, arg := range args {
				args[i] = foreign.Quote(arg)
			}
			fmt.Fprintf(&text, "  %s\n", strings.Join(args, " "))
		}
	}
	if len(f.Logs) > 0 {
		show("logs", f.Logs)
	}
	used := fault.ActionKinds{}
	for _, l := range t.Lanes {
		maps.Copy(used, l.Deeds)
	}
	if t.Schedule != nil || t.Interactive != nil {
		used = t.Deeds
	}
	for _, name := range slices.Sorted(maps.Keys(used)) {
		if one, ok := f.Faults[name]; ok {
			show(name+", do", one.Do)
			show(name+", check", one.Check)
			show(name+", undo", one.Undo)
		} else if len(capability.Missing(used[name].Asks, o.tenant.Can())) == 0 {
			fmt.Fprintf(&text, "%s: a request to a member\n", name)
		}
	}
	if len(used) == 0 {
		text.WriteString("It would inject no faults.\n")
	}
	_, err := io.WriteString(w, secret.Mask(text.String()))
	return err
}

// healPatience is how long [Heal] waits for the watchdog of a killed run.
const healPatience = undoTimeout + writeLifetime + clusterTimeout

// Heal finishes the journal that a run on a file's cluster has left, and returns what it did. The function open creates
// the target of that run. With trustCheck, an undo may fail if its check finds no fault.
func Heal(
	ctx context.Context, path string, trustCheck bool, warnings io.Writer,
	open func(target string) (target.Target, error),
) (_ []string, err error) {
	file, err := Read(path)
	if err != nil {
		return nil, err
	}
	j, unfinished, err := openJournal(file.Cluster)
	if errors.Is(err, errInUse) {
		fmt.Fprintf(warnings, "waiting up to %s: %v\n", healPatience, errInUse)
	}
	for end := time.Now().Add(healPatience); errors.Is(err, errInUse) && time.Now().Before(end); {
		if !wait.Sleep(ctx, retryInterval) {
			return nil, ctx.Err()
		}
		j, unfinished, err = openJournal(file.Cluster)
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, j.close()) }()
	if !unfinished {
		return nil, nil
	}
	target, err := open(j.Target)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", j.path, err)
	}
	f, err := newHealer(file, target)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.tenant.Close()) }()
	f.warnings = warnings
	return f.takeOver(ctx, j, trustCheck)
}

// NewTarget creates a target without options, for [Heal] and [Watch].
func NewTarget(targets targetset.Set, name string) (target.Target, error) {
	_, versions, entry, err := targets.Find(name)
	if err != nil {
		return nil, err
	}
	return entry.New(flag.NewFlagSet("", flag.ContinueOnError))(target.Config{Version: versions[0]})
}

// newHealer returns a fleet that only finishes the journal of another process.
func newHealer(file *File, t target.Target) (*fleet, error) {
	sys, ok := t.(system)
	if !ok {
		return nil, errors.New("the target of the run cannot be attached to")
	}
	return newFleet(&tenant{system: sys, file: file})
}

// takeOver is [fleet.finish] for the journal of a dead run.
func (f *fleet) takeOver(ctx context.Context, j *journal, trustCheck bool) (done []string, err error) {
	f.journal, f.tenant.shell.dir = j, j.Dir
	f.tenant.lastIndeterminate.Store(new(time.Now())) // the run may have died a moment ago, with writes under way
	for _, n := range f.nodes {
		n.id = j.Members[n.name]
	}
	return f.finish(ctx, trustCheck)
}
