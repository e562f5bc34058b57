package cli

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/spf13/pflag"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/reports"
)

// runFlags are the flags of run and up: the specification of the test, and how to check it and print the results.
type runFlags struct {
	app
	flags          *pflag.FlagSet
	spec           spec.Spec
	check          checkflags.Flags
	out            string
	runDir         string // the run directory that a parent process has assigned, or ""
	suiteExpects   string
	quiet, verbose bool
	dryRun         bool
	format         cmdline.Format
}

// declare declares the flags of a run, and the options of all catalogue entries.
func (f *runFlags) declare(flags *pflag.FlagSet) {
	f.flags = flags
	f.spec.Declare(flags, names(f.Targets), names(f.Fleets), names(f.Workloads))
	flags.StringVarP(&f.out, "out", "o", sunder.DefaultOut, "`directory` for results")
	f.check.Add(flags)
	flags.BoolVar(&f.dryRun, "dry-run", false,
		"print the effective settings, or with --attach the commands, and build, start and contact nothing")
	flags.BoolVarP(&f.quiet, "quiet", "q", false, "do not show progress")
	flags.BoolVarP(&f.verbose, "verbose", "v", false, "print all settings, checkers, evidence and timings")
	flags.StringVar(&f.spec.Lesson, "lesson", "", "text for the top of the report, such as why a control must fail")
	flags.StringVar(&f.suiteExpects, child.ControlFlag, "", "expected outcome, for the report (used by child processes)")
	flags.Lookup(child.ControlFlag).Hidden = true
	f.format.Add(flags)
	f.spec.Parts = f.parts(flags)
}

// plan turns the parsed flags into a test. Its errors are usage errors. The caller closes its target.
func (f *runFlags) plan() (*spec.Plan, error) {
	f.spec.FailOnBugs = f.check.Options(io.Discard).FailOnBugs
	p, err := f.spec.Plan()
	if err != nil {
		return nil, err
	}
	err = cmp.Or(f.check.AppliesToTest(p.Test), f.checkExpectation(p, f.spec.Expect), f.checkKnownBugs(p))
	if err != nil {
		return nil, errors.Join(err, targetset.Close(p.Test.Target))
	}
	return p, nil
}

// checkKnownBugs returns an error if --known-bugs has an unknown ID. One suite may name the bugs of several targets.
func (f *runFlags) checkKnownBugs(p *spec.Plan) error {
	listed := f.targets().KnownBugs()
	if lister, ok := p.Test.Target.(target.UpstreamBugLister); ok {
		own, _ := lister.UpstreamBugs()
		listed = append(listed, own...)
	}
	return f.check.CheckKnownBugs(listed)
}

// checkExpectation returns an error if the planned run cannot meet an expectation.
func (f *runFlags) checkExpectation(p *spec.Plan, e reports.Expectation) error {
	if e == "" {
		return nil
	}
	names, err := sunder.Runner{Checkers: f.Checkers}.CheckersFor(*p.Test)
	if err != nil {
		return err
	}
	return f.check.CheckExpectation(e, p.Test.About, names, f.Checkers)
}

// try validates the arguments of a run without running it.
func (a app) try(args []string) error { return a.tryExpecting(args, "") }

// tryExpecting also validates an expectation that the run is not told of. The flag --expect would change its settings.
func (a app) tryExpecting(args []string, e reports.Expectation) error {
	f := &runFlags{app: a}
	p, err := f.parse(args)
	if errors.Is(err, targetset.ErrExampleNotInstalled) {
		return nil // like a built-in target that is not installed, it fails when it runs
	}
	if err != nil {
		return err
	}
	return errors.Join(f.checkExpectation(p, e), targetset.Close(p.Test.Target))
}

// planOf plans the run with these arguments. The caller closes its target.
func (a app) planOf(args []string) (*spec.Plan, error) { return (&runFlags{app: a}).parse(args) }

func (f *runFlags) parse(args []string) (*spec.Plan, error) {
	if err := f.newRun(f).ParseFlags(args); err != nil {
		return nil, err
	}
	return f.plan()
}

// prepare builds or fetches the servers of the run with these arguments, which may take longer than the run is allowed
// to. Progress messages go to say.
func (a app) prepare(ctx context.Context, args []string, say io.Writer) error {
	f := &runFlags{app: a}
	p, err := f.parse(args)
	if err != nil {
		return err
	}
	defer func() { _ = targetset.Close(p.Test.Target) }() // idle connections
	needsAgent := p.Test.About.Fleet == "docker"
	if t := p.Config.Target; t.Recipe == nil && t.Image == nil && t.RoleRecipes == nil && !needsAgent {
		return nil
	}
	if _, err := p.Source.Pin(ctx, say); err != nil {
		return err
	}
	if err := p.Settle(ctx, f.spec.Parts.FleetOptions, spec.SettleTimeout); err != nil {
		return err
	}
	fleet, ok := f.spec.Parts.FleetOptions[p.Test.About.Fleet].(provider.Preparer)
	if !ok {
		return nil
	}
	p.Config.Say = say
	return fleet.Prepare(ctx, p.Config)
}
