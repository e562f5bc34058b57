package cli

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/memory"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/repeats"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/suite"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/target"
)

// defaultMemoryLimit is in MiB.
const defaultMemoryLimit = 500

// nightFlags connect a suite, a search or a merge to earlier nights.
type nightFlags struct {
	dir          string
	limit        uint32
	accept       checkflags.Accept
	repeatBudget time.Duration

	flags *pflag.FlagSet
	// ofSuite says that the suite has named the file of accept.
	ofSuite bool
	// memory is set by open, unless dir is empty.
	memory *memory.Memory
}

// declare declares the flags. makesRuns says that the command makes runs.
func (f *nightFlags) declare(flags *pflag.FlagSet, makesRuns bool) {
	f.flags = flags
	flags.StringVar(&f.dir, "memory", "",
		"`directory` that remembers findings from night to night; a shard only reads it, and the merge adds the night")
	flags.Uint32Var(&f.limit, "memory-limit", defaultMemoryLimit,
		"size of that directory in `MiB`; the evidence of open findings stays")
	flags.Var(&f.accept, "pass-despite",
		"YAML file of findings, in place of the one that a suite names: those with a ticket do not fail the job")
	if makesRuns {
		flags.DurationVar(&f.repeatBudget, "repeat-budget", 0,
			"time for shrinking and repeating the open findings of --memory (default a fifth of the whole time)")
	}
}

// check validates the flags of a job with the directory out.
func (f *nightFlags) check(out string) error {
	switch {
	case f.dir == "" && slices.ContainsFunc([]string{"memory", "memory-limit", "repeat-budget"}, f.flags.Changed):
		return errors.New("name a directory with --memory")
	case f.limit == 0:
		return errors.New("--memory-limit must be above 0")
	case f.repeatBudget < 0:
		return fmt.Errorf("--repeat-budget must not be negative, got %s", f.repeatBudget)
	case f.dir != "" && overlap(f.dir, out):
		return fmt.Errorf("--memory %s and the output directory %s must not contain each other", f.dir, out)
	}
	return nil
}

// readFindings reads the file of findings that a suite's file names, unless --pass-despite replaces it.
func (f *nightFlags) readFindings(suite, path string) error {
	if path == "" || f.flags.Changed("pass-despite") {
		return nil
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(filepath.Dir(suite), path)
	}
	f.ofSuite = true
	if err := f.accept.Set(path); err != nil {
		return fmt.Errorf("the findings of %s: %w", suite, err)
	}
	return nil
}

// overlap reports whether one of two directories contains the other.
func overlap(a, b string) bool {
	a, aErr := filepath.Abs(a)
	b, bErr := filepath.Abs(b)
	down, downErr := filepath.Rel(a, b)
	up, upErr := filepath.Rel(b, a)
	return errors.Join(aErr, bErr, downErr, upErr) == nil && (filepath.IsLocal(down) || filepath.IsLocal(up))
}

// open opens the memory, if there is one. The caller calls close.
func (f *nightFlags) open(cmd *cobra.Command, a app, isShard bool) record.Nights {
	f.accept.WarnOfMistakes(cmd.ErrOrStderr(), a.Checkers)
	nights := record.Nights{Tickets: f.accept.Tickets(), OfSuite: f.ofSuite, BuiltIn: slices.Sorted(maps.Keys(a.Targets))}
	if f.dir != "" {
		options := memory.Options{Limit: int64(f.limit) << 20, ReadOnly: isShard}
		if budget, err := f.flags.GetDuration("time-budget"); err == nil { // a merge has none
			options.Patience = budget / 2 // the other half still tests something
		}
		options.Waiting = func() { fmt.Fprintf(cmd.ErrOrStderr(), "waiting for the job that uses %s\n", f.dir) }
		f.memory = memory.Open(cmd.Context(), a.system(), f.dir, options)
		nights.Memory = f.memory
	}
	return nights
}

func (f *nightFlags) close() {
	if f.memory != nil {
		_ = f.memory.Close() // it only holds a lock
	}
}

// repeater returns a repeater without a plan. share is its default budget, and left is all the time that remains.
func (f *nightFlags) repeater(say io.Writer, share, left time.Duration) repeats.Repeater {
	r := repeats.Repeater{Budget: min(share, left), Grace: min(repeats.Share*share, left)}
	if f.flags.Changed("repeat-budget") {
		r = repeats.Repeater{Budget: min(f.repeatBudget, left)}
	}
	r.Ended = func(signature, result string) {
		fmt.Fprintln(say, console.OneLine(fmt.Sprintf("repeat of %s: %s", signature, result)))
	}
	return r
}

// repeatOf returns the reproducer of the example in a directory, for tonight's server.
//
// What the memory has stored is data. It supplies only the steps, their speed and the [runflag.Load] flags, which are
// validated like a command line. All else comes from tonight's arguments,
// and from what they randomize with the example's seed and profile.
func (a app) repeatOf(e tracking.Example, dir string, tonight []string) (run repeats.Run, err error) {
	stored, err := reproducer.ReadStored(filepath.Join(dir, reproducer.File))
	isTry := err == nil
	if !isTry && e.Measured {
		return run, fmt.Errorf("its reproducer is lost: %w", err)
	}
	if numbered := stored.NumberedPlaces(); isTry && numbered != nil {
		return run, fmt.Errorf("its failpoint %s may have come to mean another statement", numbered[0])
	}
	if !isTry {
		stored = reproducer.Reproducer{}.With(e.Settings)
	}
	input := filepath.Join(dir, ledger.InputFile)
	if _, err := ledger.Read(input); err == nil { // a search has chosen the faults with it
		tonight = append(slices.Clip(tonight), "--ledger="+input)
	}
	p, err := a.planWithSeed(e, string(stored.Seed), tonight)
	if err != nil {
		return run, err
	}

	settings, options := stored.Settings(), reproducer.Flags(p.Test.About.Options)
	fromMemory := runflag.With(runflag.Load)
	if isTry {
		fromMemory = append(slices.Clip(fromMemory), "speed") // the times of the steps depend on it
	}
	for _, flag := range sorted(p.Randomized) {
		if !isTry || slices.Contains(fromMemory, flag) {
			continue
		}
		options = options.Common(flag, settings) // shrinking may have removed it
		if lost := settings.Common(flag, options)[flag] != settings[flag]; lost && e.Measured {
			return run, fmt.Errorf("its seed no longer gives the --%s of its reproducer", flag)
		}
	}
	for _, flag := range fromMemory {
		if value, ok := settings[flag]; ok {
			options[flag] = value
		} else {
			delete(options, flag)
		}
	}
	if stored.Schedule != nil || isTry && stored.Nemesis != "" {
		delete(options, "schedule")
	}
	if options["fleet"] == spec.FleetAuto {
		options["fleet"] = cmp.Or(stored.Rate.Fleet, stored.Fleet, spec.FleetAuto)
	}
	if measured := stored.Rate.Fleet; measured != "" && options["fleet"] != measured {
		return run, fmt.Errorf("the rate of its reproducer holds only on the fleet %s", measured)
	}

	run.Reproducer = reproducer.Reproducer{Finding: e.Signature, Schedule: stored.Schedule}.With(a.changed(options))
	run.Reproducer.NoteOrigins(p.Test.About.Randomized)
	run.Pin = slices.DeleteFunc(slices.Clone(tonight), func(arg string) bool {
		return !strings.HasPrefix(arg, "--check-") && !strings.HasPrefix(arg, "--"+spec.PinFlag+"=")
	})
	run.AtLeast, _ = time.ParseDuration(options["time-limit"]) // the try refuses a wrong one
	run.AtMost = longest(p.Test) + run.AtLeast
	return run, nil
}

// planWithSeed plans tonight's run with the seed and the profile of an example, and with its race detector.
func (a app) planWithSeed(e tracking.Example, seed string, tonight []string) (*spec.Plan, error) {
	if seed == "" {
		return nil, errors.New("the settings of its run were not recorded")
	}
	args := append(slices.Clone(tonight), "--seed="+seed)
	if e.NeedsRaceDetector() {
		race, err := a.raceArgsOf(tonight)
		if err != nil {
			return nil, err
		}
		args = append(args, race...)
	}

	p, err := a.planOf(append(slices.Clip(args), "--profile="+e.Profile))
	if err != nil { // the profile is not known, or tonight's flags need their own
		p, err = a.planOf(args)
	}
	if err != nil {
		return nil, err
	}
	_ = targetset.Close(p.Test.Target) // idle connections
	if p.Mode != nil {
		return nil, reproducer.ErrAttached
	}
	return p, nil
}

// raceArgsOf is [app.raceArgs] for the arguments of a run.
func (a app) raceArgsOf(args []string) ([]string, error) {
	f := &runFlags{app: a}
	p, err := f.parse(args)
	if err != nil {
		return nil, err
	}
	_ = targetset.Close(p.Test.Target) // idle connections
	return a.raceArgs(f.spec.Target, p.Source != nil)
}

// buildOf returns a fingerprint of a run's server and its settings, and the parts of it that sunder can see. facts are
// those of [app.tested].
//
// The fingerprint is empty unless sunder builds that server, from a release or a working tree. A target file, a program
// or an image can start code that sunder does not see, so it may be fixed although it looks the same.
func (a app) buildOf(args []string, facts map[string]string) (build string, inputs record.Identity) {
	test, _ := a.describe(args) // without a plan, it has no version either
	about, options := test.About, test.About.Options
	inputs = record.Identity{}
	for key, fact := range facts {
		flag, _, _ := strings.Cut(key, " ")
		changesServer := runflag.Has(flag, runflag.Server) && !runflag.Has(flag, runflag.Faults)
		if changesServer || !runflag.Has(flag, runflag.Path) {
			inputs[key] = fact
		}
	}
	for flag, value := range about.Variant {
		if !runflag.Has(flag, runflag.Path) { // the facts have the files
			inputs["--"+flag+" "+value] = ""
		}
	}

	isBuilt := strings.Contains(about.Target, "@") || options["source"] != ""
	isSupplied := a.targets().IsFile(options["target"]) || options["program"]+options["image"]+options["attach"] != ""
	if !isBuilt || isSupplied {
		return "", inputs
	}
	content := slices.Sorted(maps.Values(facts)) // the keys depend on how the flags name it
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", about.Target, about.Variant, content))), inputs
}

// longest returns the time after which a run is stopped.
func longest(t *harness.Test) time.Duration {
	const slack = 10 * time.Minute // for the checkers, and the harness's own timeouts
	// The last probe, the last heal and a turn as leader may each wait for a member's vote.
	votes := 3 * target.PromotionDelay(t.Target)
	return t.TimeLimit + t.LaunchTimeout + t.RecoverTimeout + spec.Overtime(t) + votes + slack
}

// repeatFindings repeats the open findings of a suite, after its test cases. own are those of this shard, and all those
// of the file.
func (f *suiteFlags) repeatFindings(
	cmd *cobra.Command, d *record.Dir, deadline time.Time, own, all []suite.TestCase,
) error {
	share := cmp.Or(f.budget/repeats.Share, d.Job().Elapsed/(repeats.Share-1))
	left := time.Duration(math.MaxInt64)
	if !deadline.IsZero() {
		left = time.Until(deadline)
	}
	r := f.nights.repeater(f.progress(cmd), share, left)
	r.Shrinker = f.shrinker()
	r.Plan = func(target string, s tracking.Source, dir string) (run repeats.Run, err error) {
		class, err := f.classFor(target, s, all)
		if err != nil {
			return run, err
		}
		i := slices.IndexFunc(own, func(c suite.TestCase) bool { return c.Class() == class })
		if i < 0 {
			return run, repeats.ErrOtherShard
		}
		run, err = f.repeatOf(s.Example, dir, own[i].Args())
		run.Case = i
		return run, err
	}
	return r.Run(cmd.Context(), d)
}

// classFor returns the class of the test cases that repeat a source: its own or, if the suite has changed since, the
// most similar one with the same target. Those with the source's server come first, because another may lack the bug.
func (f *suiteFlags) classFor(target string, s tracking.Source, all []suite.TestCase) (best string, err error) {
	const otherServer = 1000 // outweighs any name
	class := cmp.Or(s.StandIn, s.Class)
	words := func(class string) []string {
		return strings.FieldsFunc(class, func(r rune) bool { return strings.ContainsRune("/ @.", r) })
	}
	wanted := words(class)
	servers := map[string]string{} // a target file has a name of its own
	least := math.MaxInt
	for _, c := range all {
		c = f.override(c)
		if _, known := servers[c.Target]; !known {
			test, ok := f.describe(c.Args())
			if !ok { // it may be the target
				err = fmt.Errorf("%s cannot be run", c.Name())
			}
			servers[c.Target] = test.About.Target
		}
		if tracking.TargetOf(servers[c.Target]) != target {
			continue
		}
		if c.Class() == class {
			return c.Class(), nil
		}

		distance := 0
		file, _ := targetset.SplitFile(c.Target)
		file, _ = filepath.Abs(file) // as in a deployment; without a working directory, the name decides
		isOtherFile := f.targets().IsFile(c.Target) && !strings.Contains(s.Deployment, file)
		if servers[c.Target] != s.Server || isOtherFile {
			distance = otherServer
		}
		for _, word := range words(c.Class()) {
			if slices.Contains(wanted, word) {
				distance--
			} else {
				distance++
			}
		}
		if distance < least && !c.Expect.Violation() {
			least = distance
			best = c.Class()
		}
	}
	if best == "" {
		return "", cmp.Or(err, repeats.ErrNoTarget)
	}
	return best, nil
}

// repeater returns the repeater of a search of the target own, which runs before its other runs.
func (f *searchFlags) repeater(say io.Writer, own string, args []string) *repeats.Repeater {
	r := f.nights.repeater(say, f.budget/repeats.Share, f.budget)
	r.Shrinker = f.shrinker()
	r.Plan = func(target string, s tracking.Source, dir string) (repeats.Run, error) {
		if target != own {
			return repeats.Run{}, repeats.ErrNoTarget
		}
		return f.repeatOf(s.Example, dir, args)
	}
	return &r
}

// patchVersion matches a version, of which a release series has only the first group.
var patchVersion = regexp.MustCompile(`(v\d+\.\d+)\.\d+`)

// suiteSeries returns the name of the suite with a file or a name in a memory.
func suiteSeries(name string) string { return strings.TrimSuffix(localName(name), filepath.Ext(name)) }

// searchSeries returns the name of a search in a memory. It survives a fix, but differs between deployments.
func searchSeries(flags *pflag.FlagSet) string {
	target := localName(flags.Lookup("target").Value.String())
	name := record.SearchPrefix + patchVersion.ReplaceAllString(target, "$1")
	if flags.Changed("server-config") {
		name += " with " + localName(spec.FlagValue(flags.Lookup("server-config")))
	}
	return name
}

// localName returns a path without the working directory, which a CI system may change from night to night.
func localName(path string) string {
	here, _ := os.Getwd() // without it, the path stays absolute
	return strings.TrimPrefix(filepath.Clean(path), here+string(filepath.Separator))
}
