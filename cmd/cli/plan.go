package cli

import (
	"cmp"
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

	"github.com/spf13/pflag"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/workloads"
)

// plan is a run that is put together, and has not begun.
type plan struct {
	test *harness.Test
	// fleets are those that the run can be on, the preferred one first, and why explains that preference. [plan.settle]
	// chooses one that is available.
	fleets   []string
	why      string
	fellBack bool // the preferred fleet is not available, or its check timed out
	config   harness.FleetConfig
	// profile is the name of the profile that chose the flags in drawn.
	profile string
	drawn   map[string]string
}

// try says what is wrong with the arguments of a run, and runs nothing.
func (a app) try(args []string) error {
	f := runFlags{app: a}
	cmd := a.newRun(&f)
	if err := cmd.ParseFlags(args); err != nil {
		return err
	}
	p, err := f.plan(cmd.Flags())
	if err != nil {
		return err
	}
	return closeTarget(p.test.Target)
}

// closeTarget ends what a target holds open, if it does.
func closeTarget(t harness.Target) error {
	if c, ok := t.(io.Closer); ok {
		return c.Close()
	}
	return nil
}

// plan puts the run together. Its errors are about flags.
func (f *runFlags) plan(flags *pflag.FlagSet) (*plan, error) {
	name, versions, entry, err := f.findTarget(f.target)
	if err != nil {
		return nil, fmt.Errorf("--target: %w", err)
	}
	if f.expect != "" {
		if err := f.expect.Check(f.Checkers); err != nil {
			return nil, fmt.Errorf("--expect: %w", err)
		}
	}
	if len(f.bugs) > 0 && len(entry.Bugs) == 0 {
		return nil, fmt.Errorf("--bug: no bugs can be planted in %s; see 'sunder list bugs'", name)
	}
	if len(f.bugs) > 0 && entry.BugsVersion != "" && !strings.Contains(f.target, "@") {
		versions = []string{entry.BugsVersion}
	}
	if err := f.settleSites(flags); err != nil {
		return nil, err
	}
	if err := harness.CheckSize(f.nodes, f.clients); err != nil {
		return nil, err
	}
	chosen := f.profile
	if len(entry.Workloads) == 1 && !flags.Changed("workload") { // the one that it has
		if err := flags.Set("workload", entry.Workloads[0]); err != nil {
			return nil, err
		}
	}
	drawn, err := f.draw(flags, entry)
	if err != nil {
		return nil, err
	}
	newTarget := f.options.targets[name]
	if f.described(f.target) {
		newTarget = entry.New(flag.NewFlagSet(name, flag.ContinueOnError))
	}
	target, err := newTarget(harness.TargetConfig{
		Version:       strings.TrimSuffix(versions[0], "+"+harness.BugsEdition), // how it was built is the fleet's business
		OtherVersions: versions[1:], Flags: f.targetFlags, Bugs: f.bugs,
	})
	if err != nil {
		return nil, cmp.Or(f.unknownBug(name, f.bugs), fmt.Errorf("target %s: %w", name, err))
	}
	p, err := f.around(name, versions, entry, target, flags)
	if err != nil {
		return nil, errors.Join(err, closeTarget(target))
	}
	p.profile, p.drawn = chosen, drawn
	p.test.About.Drawn = slices.Sorted(maps.Keys(drawn))
	return p, nil
}

// around puts workload, faults and fleet around a target.
func (f *runFlags) around(
	name string, versions []string, entry harness.TargetEntry, target harness.Target, flags *pflag.FlagSet,
) (*plan, error) {
	chosen, err := f.newWorkloads(name, target, flags)
	if err != nil {
		return nil, err
	}
	test := &harness.Test{
		Target: target, OtherVersions: versions[1:], Workloads: chosen, Sites: harness.Sites{Sizes: f.sites},
		Nodes: f.nodes, Clients: f.clients, Rate: f.rate,
		TimeLimit: f.timeLimit, OpTimeout: f.opTimeout, LaunchTimeout: f.launchTimeout, RecoverTimeout: f.recoverTimeout,
		Seed: f.seed, Deeds: f.Nemeses.Deeds(), FailFast: f.failFast,
		About: history.Test{
			Started: time.Now(), Target: strings.TrimSuffix(name+"@"+strings.Join(versions, ","), "@"),
			Workload: f.workload, Nemesis: f.nemesis,
			Bug: strings.Join(f.bugs, ","), Hunt: f.huntOf(f.bugs), Command: f.command(flags), Options: optionsOf(flags),
			Build: sunder.BuildInfo(), Unrelated: f.unrelatedTo(f.bugs), Lesson: f.lesson,
		},
	}
	if len(chosen) == 1 {
		test.Workload, test.Workloads = chosen[0].Workload, nil
	}
	if f.byHand {
		test.About.Nemesis = strings.TrimPrefix(f.nemesis+"+"+byHandNemesis, "none+")
	}
	if f.clients == 0 {
		test.Clients = 2 * f.nodes * len(chosen)
	}
	test.Roam, test.Canaries = f.roam, f.canaries
	if len(f.sites) > 0 {
		test.Sites.Apart = f.sitesApart
	}
	switch f.load {
	case loadSteady:
	case loadTides:
		if flags.Changed("rate") {
			return nil, fmt.Errorf("--load %s varies the rate itself; remove --rate, or use --load %s", loadTides, loadSteady)
		}
		test.Tide = workloads.Tides(f.seed, test.Clients)
	default:
		return nil, fmt.Errorf("--load: %w", unknown("load", f.load, []string{loadSteady, loadTides}))
	}
	if test.MinRate, err = f.leastRate(flags); err != nil {
		return nil, err
	}
	if _, ok := chosen[0].Workload.(harness.Paced); ok && !flags.Changed("min-rate") {
		test.MinRate = 0 // it says so itself
	}
	lanes, err := f.faults(flags, test, name)
	if err != nil {
		return nil, err
	}
	if test.Sites.Apart > 0 {
		lanes = append(lanes, demand{"--sites", []harness.Capability{harness.LinkDelay}})
	}
	p := &plan{test: test, config: harness.FleetConfig{
		Target: entry, Version: entry.Built(versions[0], f.bugs), OtherVersions: versions[1:],
		Sunder: test.About.Build["sunder"], Nodes: f.nodes,
		Faults: f.mayNeed(test, lanes),
	}}
	if timed, ok := target.(harness.Timed); ok {
		timing := timed.Timing()
		p.config.Timing = &timing
	}
	if p.fleets, p.why, err = f.fittingFleets(f.fleet, demandsOf(name, target, lanes), f.options); err != nil {
		return nil, err
	}
	var unfit error
	p.fleets = slices.DeleteFunc(p.fleets, func(fleet string) bool {
		err := f.options.foreign(append(f.workloadOwners(), owner{"target", name}, owner{"fleet", fleet})...)
		if err == nil {
			err = f.options.fleets[fleet].Check(p.config)
		}
		if unfit == nil {
			unfit = err
		}
		return err != nil
	})
	if len(p.fleets) == 0 {
		return nil, unfit
	}
	test.About.Fleet = p.fleets[0]
	return p, test.Validate()
}

// settleTimeout bounds the checks of all fleets together.
const settleTimeout = 4 * time.Second

// settle chooses the first fleet that is not known to be unavailable on this machine. A check that times out does not
// rule its fleet out: a busy machine must not change where a run takes place.
func (p *plan) settle(ctx context.Context, options *entryOptions, timeout time.Duration) error {
	if len(p.fleets) == 1 {
		return nil // what it lacks, it says itself
	}
	checking, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var lacks []string
	for _, name := range p.fleets {
		err := options.fleets[name].Available(checking, p.config)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil && (checking.Err() != nil || errors.Is(err, context.DeadlineExceeded)) {
			p.test.About.Fleet = name
			p.fellBack = true
			p.why = strings.Join(append(lacks, "the check of "+name+" timed out, so it is tried anyway"), "; ")
			return nil //nolint:nilerr // if the fleet does not work, opening it says so
		}
		if err == nil {
			p.test.About.Fleet = name
			if len(lacks) > 0 {
				p.why, p.fellBack = strings.Join(lacks, "; "), true
			}
			return nil
		}
		lacks = append(lacks, fmt.Sprintf("%s is not available: %v", name, err))
	}
	return fmt.Errorf("no fleet on this machine can run this test:\n  %s\n'sunder doctor' shows what is missing",
		strings.Join(lacks, "\n  "))
}

// mayNeed returns what the faults of a test need, or may come to need where it is decided while the test runs.
func (f *runFlags) mayNeed(test *harness.Test, known []demand) (needs []harness.Capability) {
	for _, d := range known {
		needs = append(needs, d.needs...)
	}
	directed := slices.ContainsFunc(test.Lanes, func(l harness.Lane) bool { return l.Direct != nil })
	for _, family := range f.Nemeses {
		if f.byHand || directed && !family.Unsafe { // which is never drawn
			needs = append(needs, family.Needs()...)
		}
	}
	return harness.CanOn(needs, test.Target) // the target may be spared some
}

// faults sets the lanes of a test, or its schedule, and returns what they need.
func (f *runFlags) faults(flags *pflag.FlagSet, test *harness.Test, target string) (needs []demand, err error) {
	if f.schedule != "" {
		if flags.Changed("nemesis") {
			return nil, errors.New("--schedule and --nemesis both choose the faults; give only one of them")
		}
		if test.Schedule, err = f.Nemeses.ReadSchedule(f.schedule); err != nil {
			return nil, fmt.Errorf("--schedule: %w", err)
		}
		test.About.Nemesis, test.Lanes = "schedule", sunder.NoFaults()
		for _, s := range test.Schedule.Faults {
			if s.Pick != nil {
				if err := harness.Fit("fault "+s.Name(), s.Pick.Aiming, "target "+target, test.Target.Can()); err != nil {
					return nil, fmt.Errorf("--schedule: %w", err)
				}
			}
			need := demand{"fault " + s.Name(), s.Needs(test.Deeds)}
			if err := harness.FitSpared(need.name, need.needs, "target "+target, test.Target); err != nil {
				return nil, fmt.Errorf("--schedule: %w", err)
			}
			needs = append(needs, need)
		}
		return needs, nil
	}
	if test.Lanes, err = f.Nemeses.Parse(f.nemesis, f.hold, f.rest); err != nil {
		return nil, fmt.Errorf("%w%s", err, f.meantFamily())
	}
	if test.Lanes == nil {
		test.Lanes = sunder.NoFaults()
	}
	for _, l := range test.Lanes {
		if l.Direct != nil && len(test.Lanes) == 1 && (flags.Changed("hold") || flags.Changed("rest")) {
			return nil, fmt.Errorf("--hold and --rest have no effect, because %s chooses the duration of faults itself; "+
				"remove them, or use another --nemesis, such as mix", l.Name)
		}
		if l.Direct == nil && f.nodes >= 1 && !harness.CanAct(l.Nemesis, test.Layout()) {
			pretend := test.Layout()
			if pretend.Companions = []string{"c1"}; len(test.Layout().Companions) == 0 && harness.CanAct(l.Nemesis, pretend) {
				return nil, fmt.Errorf("--nemesis: %s aims at a client that holds a lock or leads, and workload %s has none; "+
					"use --workload lock or --workload election", l.Name, f.workload)
			}
			return nil, fmt.Errorf("--nemesis: %s cannot be applied to %s; use more nodes (--nodes), several "+
				"sites (--sites), or another nemesis", l.Name, console.Count(f.nodes, "node"))
		}
		if err := errors.Join(
			harness.Fit("nemesis "+l.Name, l.Aiming, "target "+target, test.Target.Can()),
			harness.FitSpared("nemesis "+l.Name, l.Needs(), "target "+target, test.Target),
		); err != nil {
			return nil, fmt.Errorf("--nemesis: %w%s", err, advice(test.Target, slices.Concat(l.Aiming, l.Needs())))
		}
		needs = append(needs, demand{"nemesis " + l.Name, l.Needs()})
	}
	return needs, nil
}

// meantFamily says which family was probably meant by the first that there is not; empty if there are all.
func (f *runFlags) meantFamily() string {
	known := f.nemesisNames()
	for part := range strings.FieldsFuncSeq(f.nemesis, func(r rune) bool { return r == ',' || r == '+' }) {
		if family := part[:strings.IndexAny(part+":", ":@=")]; !slices.Contains(known, family) {
			return meant(family, known)
		}
	}
	return ""
}

// advice is what a target says of the first of some capabilities that it has something to say of.
func advice(t harness.Target, of []harness.Capability) string {
	if a, ok := t.(harness.Advised); ok {
		for _, c := range of {
			if text := a.Advice(c); text != "" {
				return "; " + text
			}
		}
	}
	return ""
}

// settleSites sees that there are as many nodes as the sites have.
func (f *runFlags) settleSites(flags *pflag.FlagSet) error {
	total := 0
	for _, size := range f.sites {
		if err := harness.CheckSize(size, 0); err != nil { // the sum could overflow
			return fmt.Errorf("--sites: %w", err)
		}
		total += size
	}
	switch {
	case len(f.sites) == 0 && flags.Changed("sites-apart"):
		return errors.New("--sites-apart needs --sites, such as --sites 3,2")
	case len(f.sites) == 0:
		return nil
	case flags.Changed("nodes") && f.nodes != total:
		return fmt.Errorf("--sites adds up to %d nodes, but --nodes is %d; remove --nodes", total, f.nodes)
	}
	return flags.Set("nodes", strconv.Itoa(total))
}

// defaultApart is between neighbouring regions, or far parts of one.
const defaultApart = 10 * time.Millisecond

// leastRate is how many calls a second must succeed, if that was asked for; 0 is the default.
func (f *runFlags) leastRate(flags *pflag.FlagSet) (float64, error) {
	switch {
	case f.minRate <= 0:
		return 0, fmt.Errorf("--min-rate must be above 0, got %v: a run without successful calls proves nothing", f.minRate)
	case !flags.Changed("min-rate") && f.load == loadTides:
		return sunder.TidesMinRate, nil
	case !flags.Changed("min-rate"):
		return 0, nil
	case f.rate > 0 && f.minRate > f.rate:
		return 0, fmt.Errorf("--min-rate %v is more than --rate %v allows; lower it", f.minRate, f.rate)
	}
	return f.minRate, nil
}

// huntOf returns the command of a run that is made to find a planted bug; empty if there is none, or several.
func (c Catalogue) huntOf(bugs []string) string {
	for _, b := range c.planted() {
		if slices.Equal(bugs, []string{b.Name}) && b.Hunt != "" {
			return b.command()
		}
	}
	return ""
}

// command is the command line that repeats this test in any version of sunder: it spells out the randomized settings.
func (f *runFlags) command(flags *pflag.FlagSet) string {
	if f.byHand {
		return f.commandLine("sunder up", flags, "profile")
	}
	return f.commandLine("sunder run --profile "+profileFixed, flags, "profile")
}

// commandLine appends the flags that are set and affect the test, except the skipped ones, and the seed.
func (f *runFlags) commandLine(command string, flags *pflag.FlagSet, skip ...string) string {
	skip = append(skip, "seed", "quiet", "verbose", "out", "format", "detach", "lesson")
	words := []string{command}
	flags.Visit(func(flag *pflag.Flag) {
		if !slices.Contains(skip, flag.Name) {
			word := "--" + flag.Name
			switch {
			case flag.Value.Type() != "bool":
				word += " " + child.Quote(flagValue(flag))
			case flagValue(flag) != "true":
				word += "=false"
			}
			words = append(words, word)
		}
	})
	return strings.Join(append(words, "--seed", strconv.FormatUint(f.seed, 10)), " ")
}

// flagValue writes a flag's value as it can be given again: maps without their brackets, and in one order.
func flagValue(flag *pflag.Flag) string {
	v := flag.Value.String()
	switch flag.Value.Type() {
	case "stringToString", "stringSlice", "intSlice":
		return strings.Trim(v, "[]")
	}
	return v
}

// optionsOf returns the values of all flags.
func optionsOf(flags *pflag.FlagSet) map[string]string {
	all := map[string]string{}
	flags.VisitAll(func(flag *pflag.Flag) {
		if flag.Name != "help" && flag.Name != "verbose" && flag.Name != "lesson" {
			all[flag.Name] = flagValue(flag)
		}
	})
	return all
}
