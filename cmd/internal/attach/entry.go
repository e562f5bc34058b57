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

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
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
	if !about.ExternalFaults && slices.Contains(strings.Split(strings.ReplaceAll(s.Nemesis, "+", ","), ","), external) {
		return errors.New("--nemesis: external cannot be combined with other faults")
	}
	if name := o.file.lacks(s.Nemesis); name != "" {
		return fmt.Errorf("--nemesis: %s has no commands for %s; add faults.%[2]s with do, undo and check", o.path, name)
	}
	streams, _ := s.Parts.Nemeses.Parse(s.Nemesis, s.Hold, s.Rest) // Plan reports the error
	if s.Schedule == "" && slices.ContainsFunc(streams, func(l fault.Stream) bool { return l.Direct != nil }) {
		return fmt.Errorf("--nemesis: a running cluster gets only the faults that you name; choose from %s",
			strings.Join(append(s.Parts.Nemeses.Names(), external), ", "))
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
	if err != nil {
		return nil, nil, errors.Join(o.tenant.redacted(err), f.Close())
	}
	return f, facts, nil
}

// Describe prints what a test may do to the cluster.
func (o *options) Describe(w io.Writer, t *harness.Test) error {
	f := o.file
	var text strings.Builder
	fmt.Fprintf(&text, "A run would check that these members report the cluster %s:\n", child.Quote(f.Cluster))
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
				args[i] = child.Quote(arg)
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
	if t.Schedule != nil || t.Hands != nil {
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
	_, err := io.WriteString(w, text.String())
	return err
}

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
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, j.close()) }()
	if !unfinished {
		return nil, nil
	}
	target, err := open(j.Target)
	sys, ok := target.(system)
	if !ok {
		return nil, errors.Join(fmt.Errorf("%s: the target %q cannot be attached to", j.path, j.Target), err)
	}
	defer func() { err = errors.Join(err, sys.Close()) }()
	f, err := newFleet(&tenant{system: sys, file: file})
	if err != nil {
		return nil, err
	}
	f.journal, f.tenant.shell.dir, f.warnings = j, j.Dir, warnings
	f.tenant.lastIndeterminate.Store(new(time.Now())) // the run may have died a moment ago, with writes under way
	for _, n := range f.nodes {
		n.id = j.Members[n.name]
	}
	return f.finish(ctx, trustCheck)
}
