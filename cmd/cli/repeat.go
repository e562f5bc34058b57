package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

type repeatFlags struct {
	app
	out, finding, fleet, hosts string
	tries                      int
	bisect, onlyMeasure        bool
	allowed                    []string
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
gets an answer. The default is the reproducer's own server. If that is a program
which you have never run with sunder, you must name it with --allow.

Exit codes: 1 if a try was invalid, through this bug or another; else 2 if the
answer is unknown for a server; else 0. With --bisect, only this bug gives 1,
and 125 replaces the other failures, so that git skips the commit.`,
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
	flags.IntVar(&f.tries, "tries", 30,
		"tries for each server, unless one hits; by default they end once the answer is known")
	flags.BoolVar(&f.onlyMeasure, "measure", false,
		"measure the rate on a server with the bug, in 5 tries or --tries, and write the reproducer with it into --out")
	flags.StringVar(&f.hosts, "hosts", "", "run the nodes on the hosts that this `file` lists")
	flags.StringArrayVar(&f.allowed, "allow", nil, allowUsage)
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
	var outputs []string
	if f.onlyMeasure {
		outputs = []string{reproducer.File}
	}
	servers, err := f.chooseServers(ctx, path, own)
	if err == nil {
		f.out, err = makeOut(f.out, "repeat", outputs...)
	}
	if err != nil {
		return cmdline.Usage(cmd, err)
	}
	if !cmd.Flags().Changed("out") {
		defer func() { _ = os.Remove(f.out) }() // only if it is empty
	}

	if f.onlyMeasure {
		return f.writeRate(cmd, own[0], servers[0])
	}

	reference := reference{repeatFlags: f, own: own, say: say, measured: map[string][]reproducer.Reproducer{}}
	verdicts := map[reproducer.Verdict]bool{}
	for _, s := range servers {
		fmt.Fprintln(say, console.OneLine(fmt.Sprintf("Looking for %s in %s.", own[0].Finding, s.name)))
		answer, others, err := f.repeat(ctx, s, reference, say)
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
func (f *repeatFlags) open(cmd *cobra.Command, path string) ([]reproducer.Reproducer, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() && !exists(filepath.Join(path, reproducer.File)) {
		run, seeded, err := f.openRun(cmd, path, f.finding)
		if err != nil {
			return nil, err
		}
		return run.Ways(seeded), nil
	}

	rules := (&suiteFlags{app: f.app}).rules()
	r, err := reproducer.ReadChecked(path, rules.Flag, rules.Expect)
	if err == nil && f.finding != "" {
		r.Finding = f.finding
		if _, err = f.Checkers.CheckSignature(f.finding); f.Checkers.CheckName(f.finding) == nil {
			err = nil
		}
	}
	if err == nil && r.Schedule != nil {
		_, err = f.Nemeses.ReadSchedule(r.Path()) // its errors have the lines of the user's file
	}
	if err != nil {
		return nil, cmdline.Usage(cmd, err)
	}

	if !r.IsMeasured() || r.NumberedPlaces() != nil { // a number may have come to mean another statement
		r.Rate = reproducer.Rate{}
	}
	return []reproducer.Reproducer{r}, nil
}

// repeat builds one server, and tries it. It also returns the other findings of its tries.
func (f *repeatFlags) repeat(
	ctx context.Context, s subject, reference reference, say io.Writer,
) (reproducer.Answer, map[string]string, error) {
	t, err := f.tester(ctx, s.ways[0], f.out, say)
	if err != nil {
		return reproducer.Answer{Verdict: reproducer.CannotTell, Why: err.Error()}, nil, ctx.Err()
	}
	t.KeepInconclusive = true
	t.Persistent = f.persistent

	ways, measure, err := reference.prepare(ctx, s)
	if err != nil {
		return reproducer.Answer{}, nil, err
	}
	answer, err := t.Repeat(ctx, ways, f.tries, measure)
	if err == nil {
		answer, err = f.confirm(ctx, &t, s, reference.own[0], answer)
	}
	if answer.Verdict == reproducer.Reproduced {
		if !s.isOwn { // its rate is not of this server
			answer.Way.Rate = reproducer.Rate{}
		}
		if err := answer.Way.WriteIssue(answer.Hit); err != nil {
			console.Warn(say, "the report for maintainers", []string{err.Error()})
		}
	}
	return answer, t.Others, err
}

// confirm takes back an answer that has another explanation.
func (f *repeatFlags) confirm(
	ctx context.Context, t *reproducer.Tester, s subject, own reproducer.Reproducer, a reproducer.Answer,
) (reproducer.Answer, error) {
	cannotTell := reproducer.Answer{Verdict: reproducer.CannotTell}

	switch {
	case a.Verdict == reproducer.NotReproduced && t.HasServerOf(ctx, s.ways[0], own, !s.isOwn || f.bisect):
		cannotTell.Why = prose.Count(a.Clean, "clean run") + " of the server that had the bug, so the reproducer " +
			"does not work here; to test a fix, name the server that has it"
		return cannotTell, nil
	case a.Verdict == reproducer.Reproduced && f.bisect:
		control, doubtful, err := t.Control(ctx, a.Way)
		if !doubtful || err != nil {
			return a, err
		}
		cannotTell.Why = fmt.Sprintf("the hit may be another bug, because a try without faults was not clean: %s", control)
		cannotTell.Dir = control.Dir
		return cannotTell, nil
	}
	return a, nil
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
	case f.bisect && !verdicts[reproducer.NotReproduced]:
		return cmdline.ExitCode(skipCommit)
	case verdicts[reproducer.OtherViolation]:
		return cmdline.ExitCode(child.Invalid)
	case verdicts[reproducer.CannotTell]:
		return cmdline.ExitCode(child.Unknown)
	}
	return nil
}
