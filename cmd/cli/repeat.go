package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/reports"
)

type repeatFlags struct {
	app
	out, finding, fleet string
	tries               int
	bisect              bool
	// persistent says that the user has chosen the number of tries.
	persistent bool
	// servers has the values of each of [serverFlags].
	servers map[string]*[]string
}

// serverFlags are the flags of repeat of which each value names a server, with their help.
var serverFlags = [][2]string{
	{"target", "another `version` to test, such as etcd@v3.6.16, or another target file"},
	{"source", "working tree of etcd or Consul to test, as a `directory`"},
	{"program", "`path` of a server's program to test"},
	{"image", "`name` of a server's image to test"},
}

// skipCommit is the exit code with which 'git bisect run' skips a commit.
const skipCommit = 125

func newRepeatCommand(a app) *cobra.Command {
	f := repeatFlags{app: a, servers: map[string]*[]string{}}
	cmd := &cobra.Command{
		Use:   "repeat FILE|DIR",
		Short: "Run a reproducer, and say whether a server still has its bug",
		Long: `Try a reproducer, or an invalid run, until the answer is known: reproduced; not
reproduced, with the chance that this is luck; or cannot tell, with the reason.

Each --target, --source, --program and --image names a server, and each server
gets an answer. The default is the reproducer's own server.

Exit codes: 1 if any server has the bug; else 2 if that is unknown for one; else
0. With --bisect, 125 replaces 2, so that git skips the commit.`,
		Example: `  sunder repeat reproducer.yaml --source ~/etcd
  sunder repeat reproducer.yaml --target etcd@v3.5.35 --target etcd@v3.6.16
  git bisect run sunder repeat ../reproducer.yaml --source . --bisect`,
		Args: cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args[0]) },
	}
	flags := cmd.Flags()
	for _, flag := range serverFlags {
		f.servers[flag[0]] = flags.StringArray(flag[0], nil, flag[1])
	}
	flags.StringVar(&f.fleet, "fleet", "", "where nodes run (default as in the reproducer, or docker for an --image)")
	flags.StringVar(&f.finding, "finding", "", findingUsage)
	flags.IntVar(&f.tries, "tries", 30, "most tries for each server; without a rate, the default is 5")
	flags.BoolVar(&f.bisect, "bisect", false, "use the exit codes of 'git bisect run'")
	flags.StringVarP(&f.out, "out", "o", "", "`directory` for results (default runs/repeat-<time>)")
	return cmd
}

func (f *repeatFlags) run(cmd *cobra.Command, path string) error {
	ctx, say := cmd.Context(), cmd.ErrOrStderr()
	f.persistent = cmd.Flags().Changed("tries")
	own, err := f.open(cmd, path)
	if err != nil {
		return err
	}
	servers, err := f.chooseServers(own[0])
	if err == nil {
		err = f.validate(own[0])
	}
	if err == nil {
		f.out, err = makeOut(f.out, "repeat")
	}
	if err != nil {
		return cmdline.Usage(cmd, err)
	}
	if !cmd.Flags().Changed("out") {
		defer func() { _ = os.Remove(f.out) }() // only if it is empty
	}

	var measure func() (reproducer.Rate, error)
	if servers[0].flags != nil {
		measure = sync.OnceValues(func() (reproducer.Rate, error) { return f.measure(ctx, own, say) })
	}
	verdicts := map[reproducer.Verdict]bool{}
	for _, s := range servers {
		fmt.Fprintln(say, console.OneLine(fmt.Sprintf("Looking for %s in %s.", own[0].Finding, s.name)))
		answer, others, err := f.repeat(ctx, s.apply(own), measure, say)
		printOthers(cmd.OutOrStdout(), others)
		if err != nil {
			return err
		}
		printAnswer(cmd.OutOrStdout(), s.name, answer)
		verdicts[answer.Verdict] = true
	}
	return f.exitOf(verdicts)
}

// open returns the ways to repeat the finding of a reproducer or a run.
func (f *repeatFlags) open(cmd *cobra.Command, path string) (ways []reproducer.Reproducer, err error) {
	if inside := filepath.Join(path, reproducer.File); exists(inside) {
		path = inside
	}
	if info, statErr := os.Stat(path); statErr == nil && info.IsDir() {
		run, seeded, err := f.openRun(cmd, path, f.finding)
		if err != nil {
			return nil, err
		}
		ways = run.Ways(seeded)
	} else {
		r, err := f.read(path)
		if err != nil {
			return nil, cmdline.Usage(cmd, err)
		}
		ways = []reproducer.Reproducer{r}
	}

	if ways[0].Flags["attach"] != "" {
		return nil, cmdline.Usage(cmd, errAttached)
	}
	for i := range ways {
		ways[i].Fleet = cmp.Or(f.fleet, ways[i].Fleet)
	}
	return ways, nil
}

func (f *repeatFlags) read(path string) (reproducer.Reproducer, error) {
	r, err := reproducer.Read(path)
	if err != nil {
		return r, err
	}
	if f.finding != "" && f.finding != r.Finding {
		r.Finding = f.finding
		r.Rate = reproducer.Rate{}
	}
	if _, err := f.Checkers.CheckSignature(r.Finding); err != nil && f.Checkers.CheckName(r.Finding) != nil {
		return r, fmt.Errorf("%s: %w", path, err)
	}
	if r.Schedule != nil {
		_, err = f.Nemeses.ReadSchedule(path)
	}
	return r, err
}

// validate returns the mistakes that a reproducer has with any server. A target file changes from commit to commit, so
// under git bisect its mistakes only skip one.
func (f *repeatFlags) validate(r reproducer.Reproducer) error {
	if f.bisect && f.targets().IsFile(r.Target) || strings.Contains(r.Target, programs.SourceEdition) {
		return nil
	}
	return r.On(reproducer.Flags{"target": cmp.Or(r.Target, "raft")}).WithDraft(f.try)
}

// A subject is a server that repeat gives an answer for. Its flags are nil if it is the reproducer's own.
type subject struct {
	name  string
	flags reproducer.Flags
}

func (s subject) apply(ways []reproducer.Reproducer) (changed []reproducer.Reproducer) {
	for _, r := range ways {
		if s.flags != nil {
			r = r.On(s.flags)
		}
		changed = append(changed, r)
	}
	return changed
}

// chooseServers validates the flags, and returns the servers that they name.
func (f *repeatFlags) chooseServers(r reproducer.Reproducer) (all []subject, err error) {
	for _, flag := range serverFlags {
		for _, value := range *f.servers[flag[0]] {
			flags, err := f.serverOf(r, flag[0], value)
			if err != nil {
				return nil, fmt.Errorf("--%s %s: %w", flag[0], value, err)
			}
			all = append(all, subject{value, flags})
		}
	}
	switch {
	case f.tries < 1:
		return nil, fmt.Errorf("--tries must be at least 1, got %d", f.tries)
	case f.bisect && len(all) > 1:
		return nil, errors.New("--bisect judges one server; name at most one")
	case len(all) > 0:
		return all, nil
	}
	name := cmp.Or(r.Flags["source"], r.Flags["program"], r.Flags["image"], r.Target, "raft")
	if bug := r.Flags["bug"]; bug != "" {
		name += " with the planted bug " + bug
	}
	return []subject{{name: name}}, nil
}

// serverOf returns the flags of a run for the value of one of [serverFlags].
func (f *repeatFlags) serverOf(r reproducer.Reproducer, flag, value string) (reproducer.Flags, error) {
	system := cmp.Or(r.Target, "raft")
	if !f.targets().IsFile(system) {
		system, _, _ = strings.Cut(system, "@")
	}
	flags := reproducer.Flags{"target": system, flag: value}

	// A target file changes from commit to commit, so its mistakes are no usage errors.
	isFile := f.targets().IsFile(flags["target"])
	switch {
	case strings.TrimSpace(value) == "":
		return nil, errors.New("it is empty")
	case flag == "source" && isFile:
		return nil, errors.New("a target file names its own tree; give that tree's file with --target")
	case !isFile && strings.Contains(r.Target, ",") && !strings.Contains(flags["target"], ","):
		return nil, fmt.Errorf("the reproducer mixes versions; name two with --target, as in %s", r.Target)
	case flag == "source" && f.Targets[system].WorkTree == nil:
		return nil, fmt.Errorf("sunder cannot build %s from a working tree", system)
	case flag == "target" && !isFile:
		name, _, _, err := f.targets().Find(value)
		if err != nil {
			return nil, err
		}
		if name != system {
			return nil, fmt.Errorf("the reproducer is for %s", system)
		}
	case flag == "image":
		flags["fleet"] = cmp.Or(f.fleet, "docker")
	case flag == "program" && r.Fleet == "docker": // containers take images
		flags["fleet"] = cmp.Or(f.fleet, "auto")
	}

	if slices.Contains(r.Needs, string(checking.RaceDetector)) && (flag == "target" || flag == "source") {
		if race, _ := f.raceArgs(flags["target"], flag == "source"); race != nil { // without it, no try is conclusive
			flags["target"] = strings.TrimPrefix(race[0], "--target=")
		}
	}
	return flags, nil
}

// repeat builds one server, and tries it. It also returns the other findings of its tries.
func (f *repeatFlags) repeat(
	ctx context.Context, ways []reproducer.Reproducer, measure func() (reproducer.Rate, error), say io.Writer,
) (reproducer.Answer, map[string]string, error) {
	t, err := f.tester(ctx, ways[0], f.out, say)
	if err != nil {
		return reproducer.Answer{Verdict: reproducer.CannotTell, Why: err.Error()}, nil, ctx.Err()
	}
	t.KeepInconclusive = true
	t.Persistent = f.persistent
	answer, err := t.Repeat(ctx, ways, f.tries, measure)
	return answer, t.Others, err
}

// measure returns the rate of some ways on their own server, which is known to have the bug.
func (f *repeatFlags) measure(
	ctx context.Context, ways []reproducer.Reproducer, say io.Writer,
) (reproducer.Rate, error) {
	fmt.Fprintln(say, "Measuring how often it shows in the reproducer's own server.")
	t, err := f.tester(ctx, ways[0], f.out, say)
	if err != nil {
		console.Warn(say, "that server cannot be tested", []string{err.Error()})
		return reproducer.Rate{}, ctx.Err()
	}
	rate, _, err := t.Measure(ctx, ways)
	printOthers(say, t.Others)
	return rate, err
}

func printAnswer(w io.Writer, server string, a reproducer.Answer) {
	for line := range strings.SplitSeq(server+": "+a.String(), "\n") { // it may quote a compiler
		console.New(w).Linef("%s", line)
	}
	if a.Dir != "" {
		fmt.Fprintln(w, filepath.Join(a.Dir, reports.HTMLFile))
	}
}

func (f *repeatFlags) exitOf(verdicts map[reproducer.Verdict]bool) error {
	switch {
	case verdicts[reproducer.Reproduced]:
		return cmdline.ExitCode(child.Invalid)
	case verdicts[reproducer.CannotTell] && f.bisect:
		return cmdline.ExitCode(skipCommit)
	case verdicts[reproducer.CannotTell]:
		return cmdline.ExitCode(child.Unknown)
	}
	return nil
}
