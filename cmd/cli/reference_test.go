package cli

import (
	"bytes"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports/score"
)

var updateDocs = flag.Bool("update", false, "rewrite docs/reference and testdata/settings.txt")

const updateCommand = "go test ./cmd/cli -run GeneratedTables -update"

// The pages in docs/reference are generated from the catalogue, so that they cannot differ from the program.
func TestGeneratedTables(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the pages describe Linux, whose fleets have options that other systems lack")
	}
	a := app{Catalogue: Default()}
	for name, write := range map[string]func(*testing.T, *markdown, app){
		"commands.md": commandsPage, "faults.md": faultsPage, "workloads.md": workloadsPage,
		"checkers.md": checkersPage, "targets.md": targetsPage, "planted-bugs.md": plantedBugsPage,
	} {
		t.Run(name, func(t *testing.T) {
			var page markdown
			write(t, &page, a)
			page.text("<!-- Generated from the catalogue. To update: %s -->", updateCommand)
			want := strings.TrimSpace(page.String()) + "\n"
			path := filepath.Join("..", "..", "docs", "reference", name)
			if *updateDocs {
				require.NoError(t, os.WriteFile(path, []byte(want), 0o644))
			}
			got, err := os.ReadFile(path)
			require.NoError(t, err)
			require.Equal(t, want, string(got), "run: "+updateCommand)
		})
	}
}

// markdown is a page under construction.
type markdown struct{ strings.Builder }

func (m *markdown) text(format string, args ...any) { fmt.Fprintf(m, format+"\n\n", args...) }

// table writes nothing if there are no rows.
func (m *markdown) table(header []string, rows [][]string) {
	if len(rows) == 0 {
		return
	}
	escape := strings.NewReplacer("|", `\|`, "<", "&lt;", "\n", " ")
	for _, row := range slices.Concat([][]string{header, slices.Repeat([]string{"---"}, len(header))}, rows) {
		for _, cell := range row {
			m.WriteString("| " + escape.Replace(cell) + " ")
		}
		m.WriteString("|\n")
	}
	m.WriteString("\n")
}

// flags writes a table of the flags that keep accepts.
func (m *markdown) flags(flags *pflag.FlagSet, keep func(*pflag.Flag) bool) {
	var rows [][]string
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || !keep(f) {
			return
		}
		name := code("--" + f.Name)
		if f.Shorthand != "" {
			name = code("-"+f.Shorthand, "--"+f.Name)
		}
		_, about := pflag.UnquoteUsage(f)
		value := cmdline.DefaultOf(f)
		if value != "" {
			value = code(value)
		}
		rows = append(rows, []string{name, value, about})
	})
	m.table([]string{"flag", "default", "meaning"}, rows)
}

// options writes a table of the options that a catalogue entry declares.
func (m *markdown) options(declare func(*flag.FlagSet)) {
	set := flag.NewFlagSet("", flag.ContinueOnError)
	declare(set)
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.AddGoFlagSet(set)
	m.flags(flags, func(*pflag.Flag) bool { return true })
}

// code formats names as a list of code spans.
func code[S ~string](names ...S) string {
	var spans []string
	for _, name := range names {
		spans = append(spans, "`"+string(name)+"`")
	}
	return strings.Join(spans, ", ")
}

func sentenceOf(about string) string {
	if strings.HasPrefix(about, "etcd") { // etcd is never capitalized
		return about + "."
	}
	return strings.ToUpper(about[:1]) + about[1:] + "."
}

func commandsPage(_ *testing.T, m *markdown, a app) {
	m.text("# Commands and flags")
	m.text("`sunder COMMAND --help` prints the same text, with examples. The options of single targets and fleets are in\n" +
		"[targets.md](targets.md), and those of workloads in [workloads.md](workloads.md).")
	m.text("Exit codes: 0 valid, 1 invalid, 2 unknown, 254 usage error, 255 harness error, 130 interrupted.")
	owners := a.parts(pflag.NewFlagSet("", pflag.ContinueOnError)).Owners
	run := newRunCommand(a).Flags()
	var describe func(cmd *cobra.Command)
	describe = func(cmd *cobra.Command) {
		m.text("### %s", cmd.CommandPath())
		m.text("`%s`: %s.", strings.TrimSuffix(cmd.UseLine(), " [flags]"), cmd.Short)
		switch cmd.Name() {
		case "run":
			m.text("The defaults below apply with `--profile fixed`, except that `--nemesis` is then `mix`. A default run\n" +
				"randomizes `--nodes`, `--clients`, `--op-timeout` and, for some targets, `--workload` and `--target-flag`.\n" +
				"It also uses `--load tides`, `--roam` and `--canaries`.")
			m.flags(run, func(f *pflag.Flag) bool { return owners[f.Name] == nil })
		case "search":
			m.text("It also takes the flags of `sunder run` that describe the cluster, the load and the faults.")
			m.flags(cmd.Flags(), func(*pflag.Flag) bool { return true })
		case "up", "failover":
			m.text("It also takes the other flags of `sunder run`.")
			m.flags(cmd.Flags(), func(f *pflag.Flag) bool {
				return run.Lookup(f.Name) == nil || run.Lookup(f.Name).DefValue != f.DefValue
			})
		default:
			m.flags(cmd.Flags(), func(*pflag.Flag) bool { return true })
		}
		if cmd.Name() == "demo" {
			var rows [][]string
			for _, d := range demos() {
				rows = append(rows, []string{code(d.Name), d.About})
			}
			m.table([]string{"demo", "shows"}, rows)
		}
		for _, sub := range cmd.Commands() {
			describe(sub)
		}
	}
	root := &cobra.Command{Use: "sunder"}
	for _, g := range a.commandGroups() {
		m.text("## %s", g.Title)
		for _, cmd := range g.Commands {
			root.AddCommand(cmd)
			describe(cmd)
		}
	}
}

func faultsPage(t *testing.T, m *markdown, a app) {
	m.text("# Faults")
	m.text("The nemesis is the part of sunder that injects faults. `--nemesis` names a fault as `family[:variant][@selector]`,\n" +
		"such as `partition:halves@leader`. The selector says which nodes are hit. A variant or selector that you leave out\n" +
		"is chosen at random for each fault. The fleet or the target must have the capabilities in the last column;\n" +
		"`sunder list matrix` shows which combinations do.")
	m.text("A selector may also list nodes or [name links](runs.md#followers-links-and-amounts). A fault consists of\n" +
		"[actions](input-files.md#actions-and-their-settings), which a schedule can name one by one.")
	var rows [][]string
	each(a.Nemeses, func(name string, f nemesis.Family) {
		about := f.About
		if f.Unsafe || f.Explicit {
			about += " (only if named)"
		}
		variants := strings.Join(append([]string{code(f.Variants...)}, f.VariantsForHelp()[len(f.Variants):]...), ", ")
		rows = append(rows, []string{code(name), about, variants, code(f.Selectors...), code(f.Needs()...)})
	})
	m.table([]string{"family", "effect", "variants", "selectors", "needs"}, rows)
	m.text("## Combinations")
	rows = [][]string{{code("none"), "no faults"}}
	each(nemesis.Lists(), func(name, list string) { rows = append(rows, []string{code(name), "short for " + code(list)}) })
	each(nemesis.Directors(), func(name, about string) { rows = append(rows, []string{code(name), about}) })
	m.table([]string{"value of `--nemesis`", "meaning"}, append(rows,
		[]string{code("a,b"), "one fault at a time, from `a` or `b` at random"},
		[]string{code("a+b"), "two independent fault streams, which may overlap"},
		[]string{code("a=HOLD/REST"), "a stream with its own mean fault duration and pause, such as `kill=100ms/1s`"},
		[]string{code("a=HOLD/REST/TRIGGER"), "the same, but each fault waits for an event, such as `leader-elected`"},
	))
	m.text("## Scenarios")
	m.text("[The default nemesis](runs.md#the-default-run) and a search choose the scenarios that suit the run.\n" +
		"Each run of a search has [one kind](searches.md#what-a-search-tries). The scenarios of a run share its time by their\n" +
		"weights. Restarts and blackouts weigh more for etcd, and for a Go service whose messages sunder cannot read.")
	m.text("%s", bytes.TrimSpace(storedBytes(t, root, "nemesis/internal/scheduler/testdata/scenarios.md")))
}

// declarationsOf returns the declarations of a file of the repository, with their comments.
func declarationsOf(t *testing.T, path string) []ast.Decl {
	file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, path), nil, parser.ParseComments)
	require.NoError(t, err)
	return file.Decls
}

func workloadsPage(t *testing.T, m *markdown, a app) {
	m.text("# Workloads")
	m.text("A workload is the set of operations that clients call. `--workload` takes one, or several joined by commas, which\n" +
		"run side by side. The defaults below are those of `--profile fixed`; a default run randomizes some of them.")
	each(a.Workloads, func(name string, e workload.Entry) {
		w, err := e.New(flag.NewFlagSet("", flag.ContinueOnError))(0)
		require.NoError(t, err)
		m.text("## %s", name)
		m.text("%s", sentenceOf(e.About))
		judged, ok := w.(target.CheckerSelector)
		require.True(t, ok, name)
		m.text("Checkers: %s. The target needs: %s.", code(judged.Checkers()...), code(w.Needs()...))
		m.options(func(set *flag.FlagSet) { e.New(set) })
	})
}

func checkersPage(t *testing.T, m *markdown, a app) {
	m.text("# Checkers")
	m.text("A checker tests one property of a recorded history, and says `valid`, `invalid` or `unknown`. The workload and\n"+
		"the target choose the checkers of a run; %s check every run.\n"+
		"`sunder check --checker NAME` runs a single one. A live checker also works while the run is in progress, so\n"+
		"`--fail-fast` can stop at its first violation.", code(checkers.Always()...))
	var rows [][]string
	each(a.Checkers, func(name string, e checking.Entry) {
		live := "yes"
		if e.Live == checking.NotLive {
			live = "no"
		}
		rows = append(rows, []string{code(name), e.About, live})
	})
	m.table([]string{"checker", "property", "live"}, rows)
	m.text("## Anomalies")
	m.text("An anomaly is a kind of violation. Those of transactions have [Adya's and Elle's names](checking.md) instead.")
	rows = nil
	for _, d := range declarationsOf(t, "checkers/checking/anomaly.go") {
		group, ok := d.(*ast.GenDecl)
		if !ok || group.Tok != token.CONST {
			continue
		}
		for _, s := range group.Specs {
			constant := s.(*ast.ValueSpec)
			about := constant.Comment.Text()
			if about == "" {
				_, about, _ = strings.Cut(group.Doc.Text(), " is the anomaly of ")
			}
			require.NotEmpty(t, about, "%s needs a comment", constant.Names[0])
			name := strings.Trim(constant.Values[0].(*ast.BasicLit).Value, `"`)
			rows = append(rows, []string{code(name), strings.TrimRight(about, ".\n")})
		}
	}
	m.table([]string{"anomaly", "meaning"}, rows)
	reasonsTable(t, m)
}

// reasonsTable describes each reason with the comment of its constant.
func reasonsTable(t *testing.T, m *markdown) {
	m.text("## Reasons for unknown")
	m.text("An unknown run has the first of these reasons that applies.")
	var rows [][]string
	for _, d := range declarationsOf(t, "checkers/checking/reason.go") {
		group, ok := d.(*ast.GenDecl)
		if !ok || group.Tok != token.CONST {
			continue
		}
		for _, s := range group.Specs {
			constant := s.(*ast.ValueSpec)
			about, ok := strings.CutPrefix(constant.Doc.Text(), constant.Names[0].Name+" means that ")
			require.True(t, ok, "%s needs a comment", constant.Names[0])
			reason := checking.Reason(strings.Trim(constant.Values[0].(*ast.BasicLit).Value, `"`))
			rows = append(rows, []string{code(reason), strings.TrimRight(about, ".\n"), reason.Remedy()})
		}
	}
	m.table([]string{"reason", "meaning", "remedy"}, rows)
}

// serverTables writes the settings and the known bugs of a real server.
func serverTables(t *testing.T, m *markdown, name string, e target.Entry) {
	server, err := e.New(flag.NewFlagSet("", flag.ContinueOnError))(target.Config{Version: e.Version})
	require.NoError(t, err)
	member := node.Member{Name: "n1", Addr: map[string]string{}}
	for _, port := range server.Ports() {
		member.Addr[port] = "HOST:PORT"
	}
	launch := server.Spec(node.Placement{Node: "n1", Program: name, DataDir: "DATA", Members: []node.Member{member}})
	m.text("#### Settings of %s", name)
	m.text("With `--profile fixed --nodes 1`, sunder starts the default version like this:")
	m.text("```text\n%s\n```", strings.Join(slices.Concat(launch.Env, launch.Command), "\n"))

	var rows [][]string
	for _, h := range e.Hazards {
		rows = append(rows, []string{code(h.Setting + "=" + h.Value), h.Reason})
	}
	m.table([]string{"dangerous setting", "why a run warns of it"}, rows)

	rows = nil
	for _, l := range e.Recipe(e.Version).Limits {
		values := fmt.Sprintf("%d to %d", l.Least, l.Most)
		if l.Type == "time.Duration" {
			values += " ms"
		}
		rows = append(rows, []string{code(l.Name), values, code(filepath.Join(l.Module, l.Dir))})
	}
	m.table([]string{"name in `--limits`", "range", "package that defines it"}, rows)

	m.text("#### Known bugs of %s", name)
	rows = nil
	for _, b := range e.KnownBugs {
		treatment := "fails"
		if b.Narrow {
			treatment = "tolerated"
		}
		if b.When != "" {
			treatment += " after " + code(string(b.When))
		}
		if b.AtMost != "" {
			treatment += ", at most " + string(b.AtMost)
		}
		if b.AtMostEpisodes != "" {
			treatment += " in " + string(b.AtMostEpisodes) + " episodes"
		}
		if b.Trigger != "" {
			treatment += "; avoided"
		}
		about := b.About
		if page, ok := strings.CutPrefix(b.Link, "docs/"); ok {
			about = fmt.Sprintf("[%s](../%s)", about, page)
		}
		seen := strings.TrimSpace(b.Library + " " + b.LastSeen)
		rows = append(rows, []string{b.Name(), about, b.Since, strings.Join(b.Fixed, ", "), seen, treatment, code(b.Signatures...)})
	}
	m.table([]string{"ID", "symptom", "since", "fixed in", "last seen in", "in a job, without a fix in the series", "signatures"}, rows)
}

func targetsPage(t *testing.T, m *markdown, a app) {
	m.text("# Targets and fleets")
	m.text("A target is a system under test (`--target`). A fleet is where its nodes run (`--fleet`). The options below are\n" +
		"flags of `sunder run` and `sunder up`.")
	m.text("## Targets")
	each(a.Targets, func(name string, e target.Entry) {
		m.text("### %s", name)
		m.text("%s", sentenceOf(e.About))
		if e.Version != "" {
			m.text("Default version: %s.", code(e.Version))
		}
		if len(e.Workloads) > 0 {
			m.text("A default run uses one of these values of `--workload`: %s.",
				code(slices.Compact(slices.Sorted(slices.Values(e.Workloads)))...))
		}
		m.options(func(set *flag.FlagSet) { e.New(set) })
		if name == "etcd" || name == "consul" {
			serverTables(t, m, name, e)
		}
	})
	m.text("## Fleets")
	m.text("[Runs](runs.md#fleets) explains how a fleet is chosen. The target must support a feature too.")
	fleetTable(t, m, a.Catalogue)
	for _, name := range spec.ByWeight(a.Fleets) {
		e := a.Fleets[name]
		m.text("### %s", name)
		m.text("%s", sentenceOf(e.About))
		m.text("Capabilities: %s.", code(slices.Sorted(slices.Values(e.Can))...))
		m.options(func(set *flag.FlagSet) { e.New(set) })
	}
}

func plantedBugsPage(t *testing.T, m *markdown, a app) {
	scored := map[string]score.Row{}
	for _, file := range []string{"score.json", "score-etcd.json", "score-consul.json"} {
		s, err := score.Read(filepath.Join("..", "..", "docs", file))
		require.NoError(t, err)
		for _, r := range s.Rows(sunder.DefaultProfile) {
			scored[r.Bug] = r
		}
	}
	m.text("# Planted bugs")
	m.text("`sunder run --target TARGET --bug NAME` switches on a deliberate bug, to test that sunder finds it.\n" +
		"`sunder list bugs` prints a command for each, and marks the commands that are not known to find their bug.")
	m.text("*Found* counts the default runs that found the bug, and *median* is the time after which half of all runs had.\n" +
		"Both come from [the score](../project/results.md#the-score).\n" +
		"A dash means not measured, or no median. The defaults were not tuned on the bugs marked *held out*.")
	each(a.Targets, func(target string, _ target.Entry) {
		var rows [][]string
		for _, b := range a.targets().Bugs() {
			if b.Target != target {
				continue
			}
			name, found, median := code(b.Name), "–", "–"
			if b.HeldOut {
				name += " (held out)"
			}
			switch r, ok := scored[b.Name]; {
			case ok:
				found, median = fmt.Sprintf("%d of %d", r.Found, r.Runs), score.Seconds(r.Median)
			case b.NotByDefault && b.ReproduceWith != "":
				found = "only by its reproduction command"
			case b.InBenchmark():
				name += " (benchmark)"
			case b.NeedsSearch():
				name += " (for searches)"
			case b.NotByDefault:
				found = "only by tests of the core"
			}
			rows = append(rows, []string{name, b.Layer, b.Source, b.About, found, median})
		}
		if len(rows) > 0 {
			m.text("## %s", target)
			m.table([]string{"bug", "layer", "based on", "defect", "found", "median"}, rows)
		}
	})
}
