package cli

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/cmd/internal/suite"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/reports"
)

// readSuite reads a suite from a file, or one that comes with sunder.
func (a app) readSuite(name string) (*suite.Suite, error) {
	return (&suiteFlags{app: a}).readSuite(name)
}

// readSuite validates the tests as the flags will change them. Even a seed matters, since it decides other settings.
func (f *suiteFlags) readSuite(name string) (*suite.Suite, error) {
	file, text, err := f.suiteText(name)
	if err != nil {
		return nil, err
	}
	title := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	f.only = strings.TrimPrefix(f.only, title+": ") // as in the JUnit file of a merge
	s, err := suite.Parse(file, text, f.rules())
	if err != nil {
		return nil, err
	}
	s.Name = title
	return s, nil
}

// suiteText returns the built-in suite with a name, or else the file at that path.
func (a app) suiteText(name string) (file string, text []byte, err error) {
	text, err = embeddedSuites.ReadFile(path.Join("suites", name+".yaml"))
	if name == bugSuite {
		text, err = a.bugSuiteText()
	}
	if err == nil {
		return name + ".yaml", text, nil
	}

	if text, err = yamlfile.Read(name); err != nil {
		return "", nil, fmt.Errorf("%w; the built-in suites are %s", err, strings.Join(a.suiteNames(), ", "))
	}
	return name, text, nil
}

// rules returns the checks of a suite's parts. They find every usage error of its runs before the first one starts.
func (f *suiteFlags) rules() suite.Rules {
	flags, selected := newRunCommand(f.app).Flags(), f.selector()
	checkFlag := func(name, value string) error {
		if flags.Lookup(name) == nil {
			return fmt.Errorf("sunder run has no flag --%s", name)
		}
		if value == "" && runflag.Has(name, runflag.NeedsValue) {
			return nil // it cancels a flag of the suite, or else is refused with its test
		}
		value, err := targetset.ResolveExample(name, value)
		if err != nil {
			return err
		}
		return flags.Set(name, value)
	}

	checkTestCase := func(c suite.TestCase) error {
		if err := resolveExamples(c); err != nil {
			return err
		}
		c = f.override(c)
		switch {
		case f.fleet != "" && !selected(c): // it need not suit that fleet
			return nil
		case c.Expect.AllowsViolation():
			return f.app.tryExpecting(c.Args(), c.Expect)
		}
		return f.app.try(c.Args())
	}

	checkExpectation := func(e reports.Expectation) error { return e.Check(f.Checkers) }
	return suite.Rules{Flag: checkFlag, TestCase: checkTestCase, Expect: checkExpectation}
}

// override returns a test case as the flags change it.
func (f *suiteFlags) override(c suite.TestCase) suite.TestCase {
	c.Seed += f.seedOffset(c)
	c.Fleet = cmp.Or(f.fleet, c.Fleet)
	if f.timeLimit > 0 {
		c.Flags = maps.Clone(c.Flags)
		c.Flags["time-limit"] = f.timeLimit.String()
		c.Own = maps.Clone(c.Own)
		delete(c.Own, "time-limit")
	}
	return c
}

// seedOffset returns what --seed adds to the seed of a test case.
func (f *suiteFlags) seedOffset(c suite.TestCase) uint64 {
	if c.KeepsSeed {
		return 0
	}
	return f.seed
}

// idOf returns the name that a test case had before [suiteFlags.override] added --seed. JUnit shows that name.
func (f *suiteFlags) idOf(c suite.TestCase) string {
	c.Seed -= f.seedOffset(c)
	return c.Name()
}

// selector returns the condition of --only, which is a name, with or without its seed, or a regular expression.
func (f *suiteFlags) selector() func(suite.TestCase) bool {
	only, err := regexp.Compile(f.only)
	return func(c suite.TestCase) bool {
		named := f.only == c.Name() || f.only == f.idOf(c) || f.only == c.Class()
		matches := err == nil && only.MatchString(c.Name())
		return named || matches
	}
}

// choose returns the test cases that the flags select. Those that the flags make equal run once.
func (f *suiteFlags) choose(all []suite.TestCase) (cases []suite.TestCase, err error) {
	selected := f.selector()
	for _, nameOf := range []func(suite.TestCase) string{suite.TestCase.Name, f.idOf} {
		if slices.ContainsFunc(all, func(c suite.TestCase) bool { return nameOf(f.override(c)) == f.only }) {
			selected = func(c suite.TestCase) bool { return nameOf(c) == f.only } // "seed 1" does not mean "seed 10"
			break
		}
	}

	seen := map[string]bool{}
	for _, c := range all {
		c = f.override(c)
		key := fmt.Sprint(c.Args(), c.Expect)
		if selected(c) && !seen[key] {
			seen[key] = true
			cases = append(cases, c)
		}
	}
	if len(cases) == 0 {
		if _, err := regexp.Compile(f.only); err != nil {
			return nil, fmt.Errorf("--only: %w; no test has that name either", err)
		}
		return nil, fmt.Errorf("--only: no test matches %q; --list shows the names", f.only)
	}
	i, n, err := cmdline.ParseShard(f.shard)
	if err != nil {
		return nil, err
	}
	return suite.Shard(cases, i, n), nil
}

// resolveExamples replaces the built-in files among the flags of a test case. Its name stays the same on all machines.
func resolveExamples(c suite.TestCase) (err error) {
	for flag, value := range c.Flags {
		if c.Flags[flag], err = targetset.ResolveExample(flag, value); err != nil {
			return err
		}
	}
	return nil
}

// isSuite reports whether an argument names a built-in suite, or a file that is meant as a suite.
func (a app) isSuite(name string) bool {
	if slices.Contains(a.suiteNames(), name) {
		return true
	}
	if !a.targets().IsFile(name) {
		return false
	}

	var fields map[string]any
	_, err := yamlfile.Load(name, &fields)
	return err == nil && fields["runs"] != nil
}
