package cli

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/nemesis"
)

// listParts are the parts of the catalogue that can be listed, in the order of the overview.
var listParts = []string{
	"targets", "fleets", "workloads", "nemeses", "profiles", "checkers", "suites", "bugs", "matrix", "features",
}

// listed is an entry of the catalogue, as --format json prints it.
type listed struct {
	Name  string `json:"name"`
	About string `json:"about"`
}

type listFlags struct {
	app
	format cmdline.Format
	only   spec.Combination // the filters; an empty field matches everything
}

func newListCommand(a app) *cobra.Command {
	f := listFlags{app: a}
	cmd := &cobra.Command{
		Use:   "list [PART]",
		Short: "List targets, workloads, faults, checkers and planted bugs",
		Long: `List the names that the flags of other commands accept. With a PART, describe
each entry of that part. The parts are: ` + strings.Join(listParts[:3], ", ") + ",\n" +
			strings.Join(listParts[3:], ", ") + ".",
		Example: `  sunder list
  sunder list nemeses
  sunder list bugs --target etcd     # with the command that reproduces each
  sunder list matrix --target etcd --workload kv
  sunder list bugs --format json`,
		ValidArgs: listParts,
		Args:      cmdline.Arguments(cobra.MaximumNArgs(1)),
		RunE:      func(cmd *cobra.Command, args []string) error { return f.run(cmd, strings.Join(args, "")) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.only.Target, "target", "", "limit the matrix or the bugs to this target")
	flags.StringVar(&f.only.Workload, "workload", "", "limit the matrix to this workload")
	flags.StringVar(&f.only.Nemesis, "nemesis", "", "limit the matrix to this fault family")
	flags.StringVar(&f.only.Fleet, "fleet", "", "limit the matrix to this fleet")
	f.format.Add(flags)
	return cmd
}

func (f *listFlags) run(cmd *cobra.Command, part string) error {
	if err := f.check(part); err != nil {
		return cmdline.Usage(cmd, err)
	}
	if f.format == cmdline.JSON {
		return f.printJSON(cmd, part)
	}
	p := cmdline.HelpPrinter(cmd.OutOrStdout())
	switch part {
	case "":
		return f.printOverview(p)
	case "bugs":
		for _, b := range f.bugs() {
			p.Item(b.Name+": ", fmt.Sprintf("%s (%s; %s)", b.About, b.Layer, b.Source))
			command := b.Command()
			if b.NeedsSearch() && b.ReproduceWith == "" {
				command += "    # not known to find it"
			}
			fmt.Fprintf(p, "    %s\n", command) // not wrapped, so that it can be copied
		}
		return nil
	case "matrix":
		cases, err := f.cases()
		printMatrix(p, cases)
		return err
	}
	entries, err := f.entries(part)
	var rows []console.Row
	for _, e := range entries {
		rows = append(rows, console.Row{Name: e.Name, Text: e.About})
		if family := f.Nemeses[e.Name]; part == "nemeses" {
			if len(family.Variants) > 0 {
				rows = append(rows, console.Row{Text: "variants: " + strings.Join(family.VariantsForHelp(), ", ")})
			}
			if len(family.Selectors) > 0 {
				rows = append(rows, console.Row{Text: "selectors: " + strings.Join(family.Selectors, ", ")})
			}
		}
	}
	p.Table(rows)
	return err
}

// check rejects an unknown part, and filters that are unknown or do not apply to the part.
func (f *listFlags) check(part string) error {
	switch {
	case part != "" && !slices.Contains(listParts, part):
		return suggest.Unknown("part", part, listParts)
	case part == "matrix", f.only == spec.Combination{},
		part == "bugs" && f.only == spec.Combination{Target: f.only.Target}:
	default:
		return errors.New("these filters apply to 'sunder list matrix', and --target also to 'sunder list bugs'")
	}
	known := func(kind, name string, names []string) error {
		if name == "" || slices.Contains(names, name) {
			return nil
		}
		return suggest.Unknown(kind, name, names)
	}
	return cmp.Or(
		known("target", f.only.Target, sorted(f.Targets)), known("workload", f.only.Workload, sorted(f.Workloads)),
		known("nemesis", f.only.Nemesis, sorted(f.Nemeses)), known("fleet", f.only.Fleet, sorted(f.Fleets)))
}

// entries returns a part other than bugs and matrix.
func (f *listFlags) entries(part string) ([]listed, error) {
	about := map[string]string{}
	switch part {
	case "targets":
		each(f.Targets, func(name string, e target.Entry) { about[name] = e.About })
	case "features":
		err := f.eachTarget(func(_ spec.Parts, t spec.Target) error {
			about[t.Name] = strings.Join(targetset.Features(t.Target), ", ")
			return nil
		})
		if err != nil {
			return nil, err
		}
	case "fleets":
		each(f.Fleets, func(name string, e provider.Entry) { about[name] = e.About })
	case "workloads":
		each(f.Workloads, func(name string, e workload.Entry) { about[name] = e.About })
	case "nemeses":
		maps.Copy(about, nemesis.Directors())
		each(f.Nemeses, func(name string, e nemesis.Family) { about[name] = e.About })
	case "profiles":
		each(spec.Profiles, func(name string, p spec.Profile) { about[name] = p.About })
	case "checkers":
		each(f.Checkers, func(name string, e checking.Entry) { about[name] = e.About })
	case "suites":
		for _, name := range f.suiteNames() {
			s, err := f.readSuite(name)
			if err != nil {
				return nil, err
			}
			about[name] = s.About
		}
	}
	var all []listed
	each(about, func(name, text string) { all = append(all, listed{name, text}) })
	return all, nil
}

func (f *listFlags) bugs() []targetset.Bug {
	return slices.DeleteFunc(f.targets().Bugs(), func(b targetset.Bug) bool { return !matches(f.only.Target, b.Target) })
}

func (f *listFlags) cases() ([]spec.Combination, error) {
	all, err := f.matrix()
	return slices.DeleteFunc(all, func(c spec.Combination) bool {
		return !matches(f.only.Target, c.Target) || !matches(f.only.Workload, c.Workload) ||
			!matches(f.only.Nemesis, c.Nemesis) || !matches(f.only.Fleet, c.Fleet)
	}), err
}

func matches(filter, name string) bool { return filter == "" || filter == name }

func (f *listFlags) printOverview(p console.Printer) error {
	var rows []console.Row
	for _, part := range listParts {
		entries, err := f.entries(part)
		if err != nil {
			return err
		}
		var names []string
		for _, e := range entries {
			names = append(names, e.Name)
		}
		text := strings.Join(names, ", ")
		switch part {
		case "bugs":
			text = prose.Count(len(f.targets().Bugs()), "bug") + " that --bug can plant in a target"
		case "matrix":
			text = "the combinations of target, workload, fleet and fault that work"
		case "features":
			text = "the optional Go interfaces that each target implements"
		}
		rows = append(rows, console.Row{Name: part, Text: text})
	}
	p.Table(rows)
	fmt.Fprintln(p)
	p.Linef("A target is a system under test, a fleet runs its nodes, a workload is what clients do, and a " +
		"nemesis injects faults. 'sunder list PART' has details.")
	return nil
}

// printJSON prints one part, or all of them if part is empty.
func (f *listFlags) printJSON(cmd *cobra.Command, part string) (err error) {
	document := map[string]any{"sunder": sunder.BuildInfo()["sunder"]}
	for _, name := range listParts {
		switch {
		case !matches(part, name):
		case name == "bugs":
			var bugs []map[string]string
			for _, b := range f.bugs() {
				bugs = append(bugs, map[string]string{
					"name": b.Name, "about": b.About, "target": b.Target, "layer": b.Layer, "source": b.Source,
					"property": b.Property, "command": b.Command(),
				})
			}
			document[name] = bugs
		case name == "matrix":
			document[name], err = f.cases()
		default:
			document[name], err = f.entries(name)
		}
		if err != nil {
			return err
		}
	}
	return console.WriteJSON(cmd.OutOrStdout(), document)
}

// printMatrix prints, for each target, workload and fleet, the faults that work and the reasons why others do not.
func printMatrix(p console.Printer, cases []spec.Combination) {
	var order []string
	works, reasons := map[string][]string{}, map[string][]string{}
	for _, c := range cases {
		name := fmt.Sprintf("%-9s %-8s %s", c.Target, c.Workload, c.Fleet)
		if !slices.Contains(order, name) {
			order = append(order, name)
		}
		if c.Hole == "" {
			works[name] = append(works[name], c.Nemesis)
		} else if !slices.Contains(reasons[name], c.Hole) {
			reasons[name] = append(reasons[name], c.Hole)
		}
	}
	for _, name := range order {
		p.Item(fmt.Sprintf("%-26s ", name), cmp.Or(strings.Join(works[name], ", "), "not supported"))
		for _, reason := range reasons[name] {
			p.Item("    no: ", reason)
		}
	}
}

// each calls do for the entries of a map, sorted by name.
func each[E any](entries map[string]E, do func(name string, e E)) {
	for _, name := range sorted(entries) {
		do(name, entries[name])
	}
}

// matrix returns every combination of target, workload, fault family and fleet, each with its default options.
func (c Catalogue) matrix() (all []spec.Combination, err error) {
	err = c.eachTarget(func(parts spec.Parts, t spec.Target) error {
		rows, err := parts.Matrix(t)
		all = append(all, rows...)
		return err
	})
	return all, err
}

// eachTarget creates each target with its default options, and closes it after use.
func (c Catalogue) eachTarget(use func(spec.Parts, spec.Target) error) error {
	parts := c.parts(pflag.NewFlagSet("", pflag.ContinueOnError))
	for _, name := range sorted(c.Targets) {
		t, err := parts.NewTarget[name](target.Config{Version: c.Targets[name].Version})
		if err != nil {
			return fmt.Errorf("target %s: %w", name, err)
		}
		if err := errors.Join(use(parts, spec.Target{Target: t, Name: name}), targetset.Close(t)); err != nil {
			return err
		}
	}
	return nil
}
