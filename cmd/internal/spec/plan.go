package spec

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
	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
)

// A Plan is a validated run that has not started.
type Plan struct {
	Test *harness.Test
	Placement
	// FellBack says that the preferred fleet is not available, or that its check timed out.
	FellBack bool
	Profile  string
	// Randomized are the settings that the profile chose.
	Randomized Settings
	// Mode is nil for an ordinary run.
	Mode Mode
	// Source is nil unless a server is built from a working tree.
	Source *Source
}

// A Mode is the options of a fleet that also changes what a run may do, as that of a running cluster does.
type Mode interface {
	// Restrict replaces the target and the faults with those that the mode allows, and notes that in the description.
	Restrict(s *Spec, target *Target, about *history.Test) error
	// Describe prints what a test would do, for --dry-run.
	Describe(w io.Writer, t *harness.Test) error
}

// Plan decides the settings that the flags leave open, and builds the test. Its errors are usage errors. The caller
// closes the test's target.
func (s *Spec) Plan() (_ *Plan, err error) {
	s.noteGivenFlags()
	for _, name := range runflag.With(runflag.NeedsValue) {
		if s.Given[name] && strings.TrimSpace(s.option(name)) == "" {
			return nil, fmt.Errorf("--%s is empty; give it a value, or leave it out", name)
		}
	}
	system, err := s.resolveTarget()
	if err != nil {
		return nil, err
	}
	variant := s.variant(system) // before the profile sets any flag
	randomized, err := s.chooseSettings(system)
	if err != nil {
		return nil, err
	}

	// Some settings configure the target, and the fallbacks in turn depend on what that target can do.
	if system.Target, err = s.newTarget(system); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, targetset.Close(system.Target))
		}
	}()
	about := history.Test{ConsistencyModel: s.option("consistency-model"), Variant: variant}
	mode, _ := s.Parts.FleetOptions[s.Fleet].(Mode)
	if mode != nil {
		if err := mode.Restrict(s, &system, &about); err != nil {
			return nil, err
		}
	}
	fallbacks := s.fallbacks(system)
	if p, ok := system.Target.(target.DefaultsProvider); ok && !s.givenNodes && p.Defaults().Nodes > 0 {
		fallbacks["nodes"] = strconv.Itoa(p.Defaults().Nodes) // only the target has read the user's configuration
		delete(randomized, "nodes")
	}
	if err := s.apply(fallbacks); err != nil {
		return nil, err
	}
	for name, value := range randomized {
		randomized[name] = cmp.Or(fallbacks[name], value)
	}

	s.describeSettings(&about, randomized)
	test, where, err := s.build(system, about)
	if err != nil {
		return nil, err
	}
	s.describeTarget(test, system)
	return &Plan{
		Test: test, Placement: where, Profile: s.Profile, Randomized: randomized, Mode: mode, Source: system.Source,
	}, nil
}

// noteGivenFlags remembers which flags the user gave, before sunder sets any.
func (s *Spec) noteGivenFlags() {
	s.Given = map[string]bool{}
	s.flags.Visit(func(flag *pflag.Flag) { s.Given[flag.Name] = true })
	s.auth = s.option("auth") == "true"
}

// chooseSettings applies the settings that the user's flags imply, and then those of the profile. It returns the
// randomized ones.
func (s *Spec) chooseSettings(system Target) (randomized Settings, err error) {
	implied, err := s.implied(system.Entry)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(implied, func(name, _ string) bool { // a fleet may imply an option that only some targets have
		ofTargets := slices.ContainsFunc(s.Parts.Owners[name], func(o Owner) bool { return o.Kind == "target" })
		return ofTargets && !s.Parts.usedBy(name, []Owner{{"target", system.Name}})
	})
	if s.Given["server-config"] { // the user's file decides whether TLS is used
		delete(implied, "tls")
	}
	s.auth = s.auth || implied["auth"] == "true"
	if err := s.apply(implied); err != nil {
		return nil, err
	}
	s.givenNodes = s.Given["nodes"]

	if randomized, err = s.randomize(system); err != nil {
		return nil, err
	}
	if err := s.apply(randomized); err != nil {
		return nil, err
	}
	if s.Profile == ProfileFailover { // its settings are constant
		return nil, nil
	}
	return randomized, nil
}

// apply sets flags, which count as given from then on. It deletes the settings that no entry of the catalogue has.
func (s *Spec) apply(settings Settings) error {
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if s.flags.Lookup(name) == nil {
			delete(settings, name)
			continue
		}
		if err := s.flags.Set(name, settings[name]); err != nil {
			return fmt.Errorf("profile %s: --%s %s: %w", s.Profile, name, settings[name], err)
		}
		s.Given[name] = true
	}
	return nil
}

// describeSettings records the settings in the description of a run. All must have been decided.
func (s *Spec) describeSettings(about *history.Test, randomized Settings) {
	about.Started = time.Now()
	about.Command = s.command()
	about.Options = optionsOf(s.flags)
	about.Randomized = slices.Sorted(maps.Keys(randomized))
	about.Build = sunder.BuildInfo()

	about.Lesson = cmp.Or(s.Lesson, s.whyItFails(about.Options))
	about.ReproduceWith = s.Parts.Targets.ReproCommand(s.Bugs)
	about.Unrelated = s.Parts.Targets.UnrelatedTo(s.Bugs, s.Parts.Checkers)
}

// describeTarget adds to a test what it requires of its servers, and what is known about their settings.
func (s *Spec) describeTarget(test *harness.Test, system Target) {
	if strings.Contains(s.Target, "@") {
		test.RequiredVersion = system.Versions[0]
	}
	// A run that looks for a violation of the unmodified target must not avoid its known bugs.
	test.FailOnKnownBugs = s.Expect.AllowsViolation() && len(s.Bugs) == 0 && !s.Given["known-bugs"]

	if c, ok := test.Target.(target.SettingsReporter); ok {
		test.About.Settings = c.Settings()
	}
	test.About.Hazards = s.Parts.Targets.HazardsOf(test.About)
	if r, ok := test.Target.(target.HazardReporter); ok {
		test.About.Hazards = r.Hazards(test.Nodes)
	}
}

// resolveTarget looks up the target, and checks the expectation and the planted bugs against the catalogue.
func (s *Spec) resolveTarget() (t Target, err error) {
	if t.Name, t.Versions, t.Entry, err = s.Parts.Targets.Find(s.Target); err != nil {
		return t, fmt.Errorf("--target: %w", err)
	}
	if s.Expect != "" {
		if err := s.Expect.Check(s.Parts.Checkers); err != nil {
			return t, fmt.Errorf("--expect: %w", err)
		}
	}
	if s.FailFastOn != "" {
		if err := s.Parts.Checkers.CheckName(s.FailFastOn); err != nil {
			return t, fmt.Errorf("--fail-fast-on: %w", err)
		}
	}
	if len(s.Bugs) > 0 && len(t.Entry.Bugs) == 0 {
		return t, fmt.Errorf("--bug: no bugs can be planted in %s; see 'sunder list bugs'", t.Name)
	}
	if len(s.Bugs) > 0 && t.Entry.BugsVersion != "" && !strings.Contains(s.Target, "@") {
		t.Versions = []string{t.Entry.BugsVersion}
	}
	if err := s.resolveSource(&t); err != nil {
		return t, err
	}
	return t, s.checkBuild(t)
}

func (s *Spec) newTarget(t Target) (target.Target, error) {
	create := s.Parts.NewTarget[t.Name]
	if s.Parts.Targets.IsFile(s.Target) {
		create = t.Entry.New(flag.NewFlagSet(t.Name, flag.ContinueOnError))
	}
	flags := maps.Clone(s.TargetFlags)
	for name, value := range flags {
		revealed, err := secret.Reveal(secret.Hide(name, value)) // an error of the target may quote it
		if err != nil {
			return nil, fmt.Errorf("--target-flag %s: %w", name, err)
		}
		flags[name] = revealed
	}
	target, err := create(target.Config{
		Version:       release(t.Versions[0]), // only the fleet needs the edition
		OtherVersions: t.Versions[1:], WorkTree: s.Source, Flags: flags, Bugs: s.Bugs,
	})
	if err != nil {
		return nil, cmp.Or(s.Parts.Targets.UnknownBug(t.Name, s.Bugs), fmt.Errorf("target %s: %w", t.Name, err))
	}
	return target, nil
}

// SettleTimeout bounds the checks of all fleets together.
const SettleTimeout = 4 * time.Second

// Settle chooses the first fleet that is not known to be unavailable on this machine. A check that times out does not
// rule its fleet out: a busy machine must not change where a run takes place.
func (p *Plan) Settle(ctx context.Context, options map[string]provider.Options, timeout time.Duration) error {
	if len(p.Fleets) == 1 {
		return nil // opening the fleet reports any problem
	}
	checking, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var lacks []string
	for _, name := range p.Fleets {
		err := options[name].Available(checking, p.Config)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil && (checking.Err() != nil || errors.Is(err, context.DeadlineExceeded)) {
			p.Test.About.Fleet = name
			p.FellBack = true
			p.Why = strings.Join(append(lacks, "the check of "+name+" timed out, so it is tried anyway"), "; ")
			return nil //nolint:nilerr // if the fleet does not work, opening it says so
		}
		if err == nil {
			p.Test.About.Fleet = name
			if len(lacks) > 0 {
				p.Why, p.FellBack = strings.Join(lacks, "; "), true
			}
			return nil
		}
		lacks = append(lacks, fmt.Sprintf("%s is not available: %v", name, err))
		p.ruleOut(name, err)
	}
	return fmt.Errorf("no fleet on this machine can run this test:\n  %s\n'sunder doctor' shows what is missing",
		strings.Join(lacks, "\n  "))
}

// ruleOut records that a nemesis which uses all available faults must do without those of a preferred fleet.
func (p *Plan) ruleOut(fleet string, unavailable error) {
	if !slices.ContainsFunc(p.Test.Lanes, func(l fault.Stream) bool { return l.Direct != nil }) {
		return
	}
	why, _, _ := strings.Cut(unavailable.Error(), "\n")
	about := &p.Test.About
	about.RuledOut = append(about.RuledOut, history.RuledOut{Faults: "faults that only fleet " + fleet + " has", Why: why})
}

// FitSpeed handles an opened fleet whose servers lack fast clocks or settable limits: a randomized speed or limit is
// reset, and a given one is an error. So is a named bug that the fleet turns out to be unable to provoke.
func (s *Spec) FitSpeed(p *Plan) error {
	if _, err := s.demandsToProvoke(p.Test); err != nil {
		return err
	}
	if err := s.fitLimits(p); err != nil {
		return err
	}
	t := p.Test
	_, accelerates := t.Fleet.(node.Accelerator)
	if t.Speed <= 1 || accelerates && slices.Contains(t.Fleet.Can(), capability.NodeClock) {
		return nil
	}
	if p.Randomized["speed"] == "" {
		return t.Validate()
	}
	err := s.flags.Set("speed", "1")
	t.Speed, t.About.Command, t.About.Options = 1, s.command(), optionsOf(s.flags)
	return err
}

// RandomizedFlags returns the randomized settings as flags.
func (p *Plan) RandomizedFlags() string {
	var words []string
	for _, name := range slices.Sorted(maps.Keys(p.Randomized)) {
		words = append(words, "--"+name+" "+p.Randomized[name])
	}
	return strings.Join(words, " ")
}
