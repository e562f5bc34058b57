// Package suite reads and runs suites, which are YAML files that list runs. Parsing is strict: anything unknown is an
// error with its line. A run is just a command line here.
package suite

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/reports"
)

// Suite is a list of runs.
type Suite struct {
	Name      string
	About     string
	TestCases []TestCase
	// Findings is the path of its file of findings, relative to the suite's file. It may be empty.
	Findings string
}

// TestCase is one test case of a suite: a combination from its matrix, and the expected outcome.
type TestCase struct {
	Target, Fleet, Workload, Nemesis string
	Seed                             uint64
	Flags                            map[string]string // of sunder run, without dashes
	Own                              map[string]string // the flags that are not common to the whole suite
	Expect                           reports.Expectation
	// Entry is the name of its entry, if that has one.
	Entry string
	// Reproducer is the path of its entry's reproducer, if that has one.
	Reproducer string
	// KeepsSeed says that Seed is the reproducer's own. It may choose the faults, so a suite's --seed does not change it.
	KeepsSeed bool

	// varies says for which of its [TestCase.parts] a named entry has several values.
	varies [4]bool
}

func (c TestCase) parts() []string { return []string{c.Target, c.Fleet, c.Workload, c.Nemesis} }

// Name returns the test case's name, which is unique in its suite.
func (c TestCase) Name() string { return fmt.Sprintf("%s seed %d", c.Class(), c.Seed) }

// Class returns the name without the seed. For a named entry, that is its name and the values that vary within it.
func (c TestCase) Class() string {
	if c.Entry != "" {
		name := c.Entry
		for i, part := range c.parts() {
			if c.varies[i] {
				name += "/" + part
			}
		}
		return name
	}

	name := strings.Join(c.parts(), "/")
	for _, flag := range slices.Sorted(maps.Keys(c.Own)) {
		if flag != "lesson" { // a text for the report
			name += fmt.Sprintf(" %s=%s", flag, c.Own[flag])
		}
	}
	return name
}

// asRun stands for the default workload or nemesis of `sunder run`.
const asRun = "(default)"

// Args returns the arguments of `sunder run`.
func (c TestCase) Args() []string {
	args := []string{"--target=" + c.Target, "--fleet=" + c.Fleet}
	if c.Workload != asRun {
		args = append(args, "--workload="+c.Workload)
	}
	if c.Nemesis != asRun && c.Flags["schedule"] == "" { // a schedule replaces the nemesis
		args = append(args, "--nemesis="+c.Nemesis)
	}
	args = append(args, "--seed="+strconv.FormatUint(c.Seed, 10))
	for _, flag := range slices.Sorted(maps.Keys(c.Flags)) {
		args = append(args, "--"+flag+"="+c.Flags[flag])
	}
	if c.Expect.AllowsViolation() && c.Flags["bug"] == "" && c.Flags["known-bugs"] == "" { // as --expect implies
		args = append(args, "--known-bugs=fail")
	}
	return args
}

// maxTestCases is the largest number of runs in a suite. If each took a minute, they would take almost a week.
const maxTestCases = 10_000

// many is one value or a list of them.
type many = runflag.Values

// file is a list of runs for "sunder suite", at most 10,000. Paths in its entries and flags are relative to the working
// directory.
type file struct {
	// About is a description of the suite.
	About string `yaml:"about"`
	// Findings is the path of an accept file, relative to this file. It applies as with --pass-despite, which replaces
	// it, and also to the merge of the suite's shards.
	Findings string `yaml:"findings"`
	// Defaults has no effect. Its only value is "run".
	Defaults string `yaml:"defaults"`
	// Fleet is the fleet of the entries that neither name nor imply one.
	Fleet many `yaml:"fleet"`
	// Flags are flags of "sunder run" for all entries, without their dashes. They cannot be "out", "format", or a field
	// of an entry. A list repeats a flag.
	Flags map[string]many `yaml:"flags"`
	// Runs lists the entries. At least one is required.
	Runs []entry `yaml:"runs"`
}

// entry is a group of runs, one for each combination of its values.
type entry struct {
	// Name identifies the entry's test cases in all outputs, even if its other fields change. The values of its lists
	// are appended, as in "upgrade/kill seed 1". It must be unique. The default consists of the other fields.
	Name string `yaml:"name"`
	// Reproducer is the path of a reproducer or its directory, which the entry runs as a regression test. It supplies the
	// fields and flags that the entry leaves out, and the entry's default name; pairs are merged by their names. If the
	// suite names a server, the reproducer supplies no flag that names one, nor a planted bug. A valid run is unknown if
	// it could have missed the reproducer's finding, and a warning names the settings that differ from the reproducer's.
	Reproducer string `yaml:"reproducer"`
	// Target is the system to test, as for --target. The default is "raft".
	Target many `yaml:"target"`
	// Fleet is where the nodes run. The default is the one that the flag "hosts" or "attach" implies, or else that of
	// the suite, or "auto".
	Fleet many `yaml:"fleet"`
	// Workload and Nemesis are as for --workload and --nemesis. The defaults are those of "sunder run".
	Workload many `yaml:"workload"`
	Nemesis  many `yaml:"nemesis"`
	// Seed is the seed of the run. The default is 1.
	Seed many `yaml:"seed"`
	// Flags are further flags for this entry. They override those of the suite.
	Flags map[string]many `yaml:"flags"`
	// Expect is the result with which a run passes. The default is "valid". "invalid" requires any violation.
	// "invalid:CHECKER,..." requires violations from exactly these checkers, and ignores "wire" and "stored" unless
	// they are named. "finds:SIGNATURE,..." requires a finding with one of these signatures, and "lacks:SIGNATURE,..."
	// forbids them all. With any value but "valid", the flag "known-bugs" defaults to "fail", unless a bug is planted.
	// An expectation that the run cannot meet, for example for want of the checker, is an error.
	Expect reports.Expectation `yaml:"expect"`

	keepsSeed bool // see [TestCase.KeepsSeed]
}

// Rules validate the parts of a suite: each flag, each test case, and each expectation.
type Rules struct {
	Flag     func(name, value string) error
	TestCase func(TestCase) error
	Expect   func(reports.Expectation) error
}

// Parse reads a suite. Errors include the line and column.
func Parse(name string, text []byte, rules Rules) (*Suite, error) {
	doc, err := yamlfile.Parse(name, text)
	if err != nil {
		return nil, err
	}
	var f file
	if err := cmp.Or(doc.TakeVersion(), doc.CheckPlain(), doc.Decode(&f)); err != nil { // suites use lists for repetition
		if errors.Is(err, yamlfile.ErrUnknownField) {
			err = fmt.Errorf("%w; a flag of 'sunder run' goes under flags, and needs an entry for each value", err)
		}
		return nil, err
	}
	s := &Suite{Name: name, About: f.About, Findings: f.Findings}
	// wrong adds the position in the file to an error.
	wrong := func(path string, err error) error {
		if line, column := doc.Locate(path); line > 0 {
			return fmt.Errorf("%s:%d:%d: %w", name, line, column, err)
		}
		return fmt.Errorf("%s: %s: %w", name, path, err)
	}
	flags := func(path string, given map[string]many) (map[string]string, error) {
		if given == nil {
			return nil, nil
		}
		values := map[string]string{}
		for _, flag := range slices.Sorted(maps.Keys(given)) {
			value, err := given[flag].Join(flag)
			if err == nil {
				value = runflag.HideSecrets(flag, value)
				err = rules.Flag(flag, value)
			}
			if err != nil {
				return nil, wrong(path+"."+flag, err)
			}
			values[flag] = value
		}
		return values, nil
	}
	common, err := flags("flags", f.Flags)
	if err != nil {
		return nil, err
	}
	if f.Defaults != "" && f.Defaults != "run" {
		return nil, wrong("defaults", fmt.Errorf(`the only value of defaults is "run", not %q`, f.Defaults))
	}
	if len(f.Runs) == 0 {
		return nil, fmt.Errorf("%s: there are no runs", name)
	}
	seen := make(map[string]bool)
	entryOf := make(map[string]string) // by class
	for i, e := range f.Runs {
		path := fmt.Sprintf("runs[%d]", i)
		own, err := flags(path+".flags", e.Flags)
		if err != nil {
			return nil, err
		}
		if err := e.checkName(f.Runs[:i]); err != nil {
			return nil, wrong(path+".name", err)
		}
		if e.Reproducer != "" {
			e.Name = cmp.Or(e.Name, e.Reproducer)
			if err := e.checkUnique(f.Runs[:i]); err != nil {
				return nil, wrong(path+".name", err)
			}
			f.Runs[i].Name = e.Name // later entries must not take it
			if own, err = e.addReproducer(name, rules, common, own); err != nil {
				return nil, wrong(path+".reproducer", err)
			}
		}
		cases, field, err := e.testCases(common, own, f.Fleet, rules.Expect)
		if err != nil {
			return nil, wrong(path+field, err)
		}
		for _, c := range cases {
			key := fmt.Sprint(c.Args())
			if seen[key] {
				return nil, wrong(path, fmt.Errorf("%s is there twice", c.Name()))
			}
			seen[key] = true

			if other, taken := entryOf[c.Class()]; taken && other != e.Name {
				return nil, wrong(path, fmt.Errorf("an earlier entry also has a test case named %q", c.Class()))
			}
			entryOf[c.Class()] = e.Name

			if err := rules.TestCase(c); err != nil {
				return nil, wrong(path, fmt.Errorf("%s: %w", c.Name(), err))
			}
			s.TestCases = append(s.TestCases, c)
			if len(s.TestCases) > maxTestCases {
				return nil, wrong(path, fmt.Errorf("there are more than %d runs", maxTestCases))
			}
		}
	}
	return s, nil
}

// entryName matches a name that can be copied from a terminal.
var entryName = regexp.MustCompile(`^[^\pC\pZ](\PC{0,98}[^\pC\pZ])?$`)

func (e entry) checkName(earlier []entry) error {
	switch {
	case e.Name == "":
		return nil
	case !entryName.MatchString(e.Name):
		return errors.New("a name must be one line of at most 100 characters, without spaces at its ends")
	}
	return e.checkUnique(earlier)
}

func (e entry) checkUnique(earlier []entry) error {
	if slices.ContainsFunc(earlier, func(other entry) bool { return other.Name == e.Name }) {
		return fmt.Errorf("an earlier entry is also named %q", e.Name)
	}
	return nil
}

// testCases returns all combinations of the values of an entry. If there is an error, field says where it is.
func (e entry) testCases(
	common, own map[string]string, fleets many, expect func(reports.Expectation) error,
) (cases []TestCase, field string, err error) {
	or := func(m many, otherwise string) many {
		if m == nil {
			return many{otherwise}
		}
		return m
	}
	if e.Fleet == nil && impliedFleet(common) == "auto" && impliedFleet(own) == "auto" {
		e.Fleet = fleets
	}
	product := 1
	for _, l := range []struct {
		field string
		many
	}{{".target", e.Target}, {".fleet", e.Fleet}, {".workload", e.Workload}, {".nemesis", e.Nemesis}, {".seed", e.Seed}} {
		if l.many != nil && len(l.many) == 0 {
			return nil, l.field, errors.New("the list is empty")
		}
		product *= max(len(l.many), 1)
		if product > maxTestCases {
			return nil, "", fmt.Errorf("there are more than %d runs", maxTestCases)
		}
	}
	saysValid := e.Expect == reports.ExpectValid
	e.Expect = cmp.Or(e.Expect, reports.ExpectValid)
	if err := expect(e.Expect); err != nil {
		return nil, ".expect", err
	}
	flags := maps.Clone(common)
	if flags == nil {
		flags = make(map[string]string)
	}
	maps.Copy(flags, own)
	maps.DeleteFunc(flags, func(name, value string) bool { // an entry may cancel a flag of the suite
		return value == "" && common[name] != "" && runflag.Has(name, runflag.NeedsValue)
	})
	if flags["schedule"] != "" && slices.ContainsFunc(e.Nemesis, func(name string) bool { return name != asRun }) {
		return nil, ".nemesis", errors.New("a schedule replaces the nemesis; remove one of them")
	}
	if saysValid && flags["bug"] != "" {
		return nil, ".expect", errors.New("a run with a planted bug is never valid; expect invalid")
	}
	for reserved := range strings.FieldsSeq("target fleet workload nemesis seed out run-dir format expect suite-expects") {
		if _, ok := flags[reserved]; ok {
			return nil, ".flags", fmt.Errorf(
				"%s is not allowed among the flags of a suite: it is a separate field, or the suite sets it", reserved)
		}
	}

	var varies [4]bool
	for i, values := range []many{e.Target, e.Fleet, e.Workload, e.Nemesis} {
		varies[i] = e.Name != "" && len(values) > 1
	}
	for _, target := range or(e.Target, "raft") {
		for _, fleet := range or(e.Fleet, impliedFleet(flags)) {
			for _, workload := range or(e.Workload, asRun) {
				for _, nemesis := range or(e.Nemesis, asRun) {
					nemesis = history.CurrentNemesis(nemesis)
					for _, text := range or(e.Seed, "1") {
						seed, err := strconv.ParseUint(text, 10, 64)
						if err != nil {
							return nil, ".seed", fmt.Errorf("a seed must be a number from 0 up, got %q", text)
						}
						cases = append(cases, TestCase{
							target, fleet, workload, nemesis, seed, flags, own, e.Expect, e.Name, e.Reproducer, e.keepsSeed, varies,
						})
					}
				}
			}
		}
	}
	return cases, "", nil
}

// Shard returns the i-th of n parts of the test cases, counting from 1. It assigns them round-robin, because neighbours
// take about equally long.
func Shard(cases []TestCase, i, n int) []TestCase {
	var part []TestCase
	for at, c := range cases {
		if at%n == i-1 {
			part = append(part, c)
		}
	}
	return part
}

// impliedFleet returns the fleet of an entry that names none.
func impliedFleet(flags map[string]string) string {
	switch {
	case flags["attach"] != "":
		return "attach"
	case flags["hosts"] != "":
		return "ssh"
	}
	return "auto"
}
