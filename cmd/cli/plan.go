package cli

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/attach"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// plan is a validated run that has not started.
type plan struct {
	test *harness.Test
	// fleets can run the test, the preferred one first, and why explains that preference. [plan.settle] chooses one
	// that is available.
	fleets   []string
	why      string
	fellBack bool // the preferred fleet is not available, or its check timed out
	config   harness.FleetConfig
	profile  string
	drawn    spec.Settings // the settings that the profile chose
}

// try validates the arguments of a run without running it.
func (a app) try(args []string) error {
	p, err := a.planOf(args)
	if errors.Is(err, errExampleNotInstalled) {
		return nil // like a built-in target that is not installed, it fails when it runs
	}
	if err != nil {
		return err
	}
	return closeTarget(p.test.Target)
}

// planOf plans the run with these arguments. The caller closes its target.
func (a app) planOf(args []string) (*plan, error) {
	f := runFlags{app: a}
	cmd := a.newRun(&f)
	if err := cmd.ParseFlags(args); err != nil {
		return nil, err
	}
	return f.plan(cmd.Flags())
}

func closeTarget(t harness.Target) error {
	if c, ok := t.(io.Closer); ok {
		return c.Close()
	}
	return nil
}

// plan turns the flags into a specification, and that into a test. Its errors are usage errors. Settings that the
// specification adds are written back to the flags, from which the run's recorded command and options are made.
func (f *runFlags) plan(flags *pflag.FlagSet) (_ *plan, err error) {
	s := &f.spec
	s.Given = map[string]bool{}
	flags.Visit(func(flag *pflag.Flag) { s.Given[flag.Name] = true })
	auth := flags.Lookup("auth")
	s.Auth = auth != nil && auth.Value.String() == "true"
	apply := func(settings spec.Settings, err error) error {
		if err != nil {
			return err
		}
		for _, name := range sorted(settings) {
			if flags.Lookup(name) == nil { // no entry of this catalogue has the option
				delete(settings, name)
				continue
			}
			if err := flags.Set(name, settings[name]); err != nil {
				return fmt.Errorf("profile %s: --%s %s: %w", s.Profile, name, settings[name], err)
			}
			s.Given[name] = true
		}
		return nil
	}
	target, err := f.resolveTarget()
	if err != nil {
		return nil, err
	}
	if err := apply(s.Implied(target.Entry)); err != nil {
		return nil, err
	}
	random, err := s.Randomize(target.Entry)
	if err := apply(random, err); err != nil {
		return nil, err
	}
	if s.Profile == spec.ProfileFailover {
		random = nil // its settings are constant
	}
	if target.Target, err = f.newTarget(target); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, closeTarget(target.Target))
		}
	}()
	about := history.Test{}
	if fleet, ok := f.options.fleets[s.Fleet].(*attach.Options); ok {
		if err := fleet.Restrict(s, &target, &about); err != nil {
			return nil, err
		}
	}
	if err := apply(s.Fallbacks(target), nil); err != nil {
		return nil, err
	}
	about.Started, about.Command = time.Now(), f.command(flags)
	about.Options, about.Drawn = optionsOf(flags), sorted(random)
	about.Build, about.Lesson = sunder.BuildInfo(), f.lesson
	about.Hunt, about.Unrelated = f.reproCommand(s.Bugs), f.unrelatedTo(s.Bugs)
	test, where, err := s.Build(target, about)
	if err != nil {
		return nil, err
	}
	if c, ok := test.Target.(harness.Configured); ok {
		test.About.Settings = c.Settings()
	}
	test.About.Hazards = f.hazardsOf(test.About)
	if r, ok := test.Target.(harness.HazardReporter); ok {
		test.About.Hazards = r.Hazards()
	}
	p := &plan{test: test, fleets: where.Fleets, why: where.Why, config: where.Config, profile: s.Profile, drawn: random}
	return p, f.check.appliesToTest(test)
}

// resolveTarget looks up the target, and checks the expectation and the planted bugs against the catalogue.
func (f *runFlags) resolveTarget() (t spec.Target, err error) {
	s := &f.spec
	if t.Name, t.Versions, t.Entry, err = f.findTarget(s.Target); err != nil {
		return t, fmt.Errorf("--target: %w", err)
	}
	if s.Expect != "" {
		if err := s.Expect.Check(f.Checkers); err != nil {
			return t, fmt.Errorf("--expect: %w", err)
		}
	}
	if len(s.Bugs) > 0 && len(t.Entry.Bugs) == 0 {
		return t, fmt.Errorf("--bug: no bugs can be planted in %s; see 'sunder list bugs'", t.Name)
	}
	if len(s.Bugs) > 0 && t.Entry.BugsVersion != "" && !strings.Contains(s.Target, "@") {
		t.Versions = []string{t.Entry.BugsVersion}
	}
	return t, nil
}

func (f *runFlags) newTarget(t spec.Target) (harness.Target, error) {
	create := f.options.targets[t.Name]
	if f.described(f.spec.Target) {
		create = t.Entry.New(flag.NewFlagSet(t.Name, flag.ContinueOnError))
	}
	target, err := create(harness.TargetConfig{
		Version:       strings.TrimSuffix(t.Versions[0], "+"+harness.BugsEdition), // only the fleet needs the edition
		OtherVersions: t.Versions[1:], Flags: f.spec.TargetFlags, Bugs: f.spec.Bugs,
	})
	if err != nil {
		return nil, cmp.Or(f.unknownBug(t.Name, f.spec.Bugs), fmt.Errorf("target %s: %w", t.Name, err))
	}
	return target, nil
}

// settleTimeout bounds the checks of all fleets together.
const settleTimeout = 4 * time.Second

// settle chooses the first fleet that is not known to be unavailable on this machine. A check that times out does not
// rule its fleet out: a busy machine must not change where a run takes place.
func (p *plan) settle(ctx context.Context, options *entryOptions, timeout time.Duration) error {
	if len(p.fleets) == 1 {
		return nil // opening the fleet reports any problem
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

// fitSpeed handles an opened fleet that has no clocks: a randomized speed is reset, and a given one is an error.
func (f *runFlags) fitSpeed(p *plan, flags *pflag.FlagSet) error {
	t := p.test
	if t.Speed <= 1 || slices.Contains(t.Fleet.Can(), harness.NodeClock) {
		return nil
	}
	if p.drawn["speed"] == "" {
		return t.Validate()
	}
	err := flags.Set("speed", "1")
	t.Speed, t.About.Command, t.About.Options = 1, f.command(flags), optionsOf(flags)
	return err
}

// drawnWords returns the randomized settings as flags.
func (p *plan) drawnWords() string {
	var words []string
	for _, name := range sorted(p.drawn) {
		words = append(words, "--"+name+" "+p.drawn[name])
	}
	return strings.Join(words, " ")
}
