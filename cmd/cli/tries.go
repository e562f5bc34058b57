package cli

import (
	"cmp"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/input"
	"github.com/sunder-dev/sunder/cmd/internal/outdir"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/reports"
)

// This file connects package reproducer to the catalogue and to this machine.

// openRun checks a user's run. It returns its finding, and the reproducer that repeats it from its seed.
func (a app) openRun(cmd *cobra.Command, dir, finding string) (_ *reproducer.Run, r reproducer.Reproducer, err error) {
	h, _, err := input.Open(dir, input.Sunder, cmd.ErrOrStderr())
	if err != nil {
		return nil, r, cmdline.Usage(cmd, err)
	}
	switch test, ok := h.Test(); {
	case !ok || len(test.Options) == 0:
		err = fmt.Errorf("%[1]s was not made by 'sunder run', so %[2]s cannot repeat it: replay its faults with "+
			"'sunder run --schedule %[1]s' and its --target, then %[2]s that run", dir, cmd.Name())
	case strings.Contains(test.Nemesis, spec.ManualNemesis):
		err = fmt.Errorf("%[1]s had manual faults, which %[2]s cannot repeat: replay them with "+
			"'sunder run --schedule %[1]s', and %[2]s that run", dir, cmd.Name())
	}
	if err != nil {
		return nil, r, cmdline.Usage(cmd, err)
	}

	results, err := a.Checkers.Run(cmd.Context(), h, checkers.ForHistory(h), checking.DefaultOptions())
	if err != nil {
		return nil, r, err
	}
	if v := checking.Worst(results); v != checking.Invalid {
		return nil, r, cmdline.Usage(cmd, fmt.Errorf("%s is %s; %s needs an invalid run", dir, v, cmd.Name()))
	}
	run, err := reproducer.Of(dir, h, results, finding)
	if err != nil {
		return nil, r, cmdline.Usage(cmd, fmt.Errorf("--finding: %w", err))
	}
	r = run.Seeded(a.changed(run.Test.Options))
	if err := r.Flags.CheckSecrets(); err != nil {
		return nil, r, cmdline.Usage(cmd, fmt.Errorf("%s: %w", dir, err))
	}
	return run, r, nil
}

const allowUsage = "let a file from elsewhere use a program, host or server flag, given as `flag=value`"

// checkAllowed returns an error if the settings of a user's file are unconfined, and the user has not named them.
func checkAllowed(path string, settings reproducer.Flags, allowed []string) error {
	var flags []string
	for _, setting := range settings.Unnamed(allowed) {
		flags = append(flags, "--allow "+foreign.Quote(setting))
	}
	if flags == nil {
		return nil
	}
	return fmt.Errorf("%s has settings that you have not run before, and with which it could start any program, reach "+
		"another host or write outside its run. If you trust them, add:\n%s", path, strings.Join(flags, "\n"))
}

// changed returns the options of a run that differ from the defaults, and those that shrinking may reduce.
func (a app) changed(options map[string]string) reproducer.Flags {
	flags := reproducer.Flags{}
	applies := a.applies()
	always := []string{"target", "seed", "nodes", "clients", "keys", "time-limit", "nemesis", "workload"}
	newRunCommand(a).Flags().VisitAll(func(f *pflag.Flag) {
		value, known := options[f.Name]
		switch {
		case f.Name == "nemesis" && options["schedule"] != "": // the schedule replaces the nemesis
		case !known, strings.HasPrefix(f.Name, "check-"), !applies(f.Name, options["workload"]):
		case value != spec.FlagValue(f), slices.Contains(always, f.Name):
			flags[f.Name] = value
		}
	})
	return flags
}

// applies returns a function that reports whether a flag may be given with a list of workloads.
func (a app) applies() func(flag, workloads string) bool {
	f := runFlags{app: a}
	a.newRun(&f)
	return func(flag, workloads string) bool {
		otherKind := func(o spec.Owner) bool { return o.Kind != "workload" }
		return f.spec.Parts.Applies(flag, workloads) || slices.ContainsFunc(f.spec.Parts.Owners[flag], otherKind)
	}
}

// shrinker returns a shrinker with the default settings, which lacks a runner.
func (a app) shrinker() reproducer.Shrinker {
	return reproducer.Shrinker{
		Check: a.checkTry, Identify: a.identifyServer, Applies: a.applies(),
		Budget: reproducer.DefaultBudget, Tries: reproducer.DefaultTries, Need: reproducer.DefaultNeed,
	}
}

// checkTry implements [reproducer.Tester].Check.
func (a app) checkTry(args []string) (needs []string, err error) {
	p, err := a.planOf(args)
	if err != nil {
		return nil, err
	}
	_ = targetset.Close(p.Test.Target) // idle connections

	var all []capability.Name
	for _, d := range p.Test.Demands() {
		all = slices.Concat(all, d.Needs, d.OfTarget)
	}
	if p.Test.Speed > 1 {
		all = append(all, capability.NodeClock)
	}
	for _, name := range all {
		needs = append(needs, string(name))
	}
	return needs, nil
}

// identifyServer implements [reproducer.Tester].Identify.
func (a app) identifyServer(ctx context.Context, args []string) (sum string, whole bool) {
	test, planned := a.describe(args)
	facts, err := a.tested(ctx, args, io.Discard)
	if !planned || err != nil {
		return "", false
	}
	options := test.About.Options
	whole = options["image"] == "" && !a.targets().IsFile(options["target"])
	for _, program := range programs.SplitPaths(options["program"]) {
		_, err := buildinfo.ReadFile(program)
		whole = whole && err == nil // anything but a Go program may be a script
	}

	var server []string
	for key, hash := range facts {
		kind, _, _ := strings.Cut(key, " ")
		if runflag.Has(kind, runflag.Program) {
			server = append(server, hash)
		}
	}
	slices.Sort(server)
	server = append(server, options["bug"], options["image"])
	return fmt.Sprintf("sum%.5x", sha256.Sum256(fmt.Appendf(nil, "%q", server))), whole
}

// tester builds the server of a reproducer, and returns a tester whose runs go into the directory out.
func (a app) tester(
	ctx context.Context, r reproducer.Reproducer, out string, say io.Writer,
) (reproducer.Tester, error) {
	t := reproducer.Tester{Runner: tryRunner{a, out}, Check: a.checkTry, Identify: a.identifyServer}
	t.Say = func(format string, args ...any) { fmt.Fprintln(say, console.OneLine(fmt.Sprintf(format, args...))) }

	err := r.WithDraft(func(args []string) error {
		p, err := a.planOf(args)
		if err != nil {
			return err
		}
		_ = targetset.Close(p.Test.Target) // idle connections
		if t.Pin, err = p.Source.Pin(ctx, say); err != nil {
			return err
		}
		return a.prepare(ctx, slices.Concat(args, t.Pin), say)
	})
	return t, err
}

// A tryRunner makes runs in a directory that has no record.
type tryRunner struct {
	app
	out string
}

func (r tryRunner) Begin(args []string) (string, error) { return r.system().NewDir(r.out, args) }

func (r tryRunner) Run(ctx context.Context, dir string, args []string) (child.Ended, error) {
	test, _ := r.describe(args) // the tester has checked them
	limited, cancel := context.WithTimeout(ctx, longest(&test))
	defer cancel()
	end, err := r.system().Run(limited, dir, args)
	if err == nil {
		return end, nil
	}
	end.Code = child.Error
	end.Stderr = err.Error()
	return end, r.sweep(context.WithoutCancel(ctx), dir)
}

func (r tryRunner) Discard(dir string) error {
	outdir.Unlink(dir)
	return os.RemoveAll(dir)
}

// makeOut creates the output directory of a command that writes some files, and returns its path.
func makeOut(given, command string, files ...string) (string, error) {
	out := cmp.Or(given, filepath.Join(sunder.DefaultOut, command+"-"+time.Now().UTC().Format("20060102T150405.000")))
	return out, cmp.Or(outdir.CheckFree(out, files...), os.MkdirAll(out, 0o755))
}

func printOthers(w io.Writer, others map[string]string) {
	for _, signature := range sorted(others) {
		report := filepath.Join(others[signature], reports.HTMLFile)
		fmt.Fprintln(w, console.OneLine(fmt.Sprintf("another finding: %s in %s", signature, report)))
	}
}
