package cli

import (
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/cmd/suite"
	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/reports"
)

// readSuite reads a suite from a file, or one that comes with sunder.
func (a app) readSuite(name string) (*suite.Suite, error) { return a.readSuiteFor(name, 0) }

// readSuite validates the tests with the seeds that they will have, since those decide their randomized settings.
func (f *suiteFlags) readSuite(name string) (*suite.Suite, error) {
	return f.readSuiteFor(name, f.seed)
}

// readSuiteFor reads a suite to whose seeds [suiteFlags.choose] will add an offset.
func (a app) readSuiteFor(name string, seedOffset uint64) (*suite.Suite, error) {
	text, err := embeddedSuites.ReadFile(path.Join("suites", name+".yaml"))
	file := name + ".yaml"
	if name == bugSuite {
		text, err = a.bugSuiteText()
	}
	if err != nil {
		if text, err = yamlfile.Read(name); err != nil {
			return nil, fmt.Errorf("%w; the built-in suites are %s", err, strings.Join(a.suiteNames(), ", "))
		}
		file = name
	}
	flags := newRunCommand(a).Flags()
	s, err := suite.Parse(file, text, suite.Rules{
		Flag: func(name, value string) error {
			if flags.Lookup(name) == nil {
				return fmt.Errorf("sunder run has no flag --%s", name)
			}
			if value == "" && cmdline.NeedsValue(name) {
				return nil // it cancels a flag of the suite, or else is refused with its test
			}
			value, err := targetset.ResolveExample(name, value)
			if err != nil {
				return err
			}
			return flags.Set(name, value)
		},
		Cell: func(c suite.Cell) error {
			if err := resolveExamples(c); err != nil {
				return err
			}
			c.Seed += seedOffset
			if !c.Expect.AllowsViolation() {
				return a.try(c.Args())
			}
			return a.tryExpecting(c.Args(), c.Expect)
		},
		Expect: func(e reports.Expectation) error { return e.Check(a.Checkers) },
	})
	if err != nil {
		return nil, err
	}
	s.Name = strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	return s, nil
}

// choose returns the test cases that the flags select.
func (f *suiteFlags) choose(cells []suite.Cell) ([]suite.Cell, error) {
	only, err := regexp.Compile(f.only)
	if err != nil {
		return nil, fmt.Errorf("--only: %w", err)
	}
	for i := range cells {
		cells[i].Seed += f.seed
	}
	cells = slices.DeleteFunc(cells, func(c suite.Cell) bool { return !only.MatchString(c.Name()) })
	if len(cells) == 0 {
		return nil, fmt.Errorf("--only: no test matches %q; --list shows the names", f.only)
	}
	i, n, err := cmdline.ParseShard(f.shard)
	if err != nil {
		return nil, err
	}
	return suite.Shard(cells, i, n), nil
}

// resolveExamples replaces the built-in files among the flags of a test case. Its name stays the same on all machines.
func resolveExamples(c suite.Cell) (err error) {
	for flag, value := range c.Flags {
		if c.Flags[flag], err = targetset.ResolveExample(flag, value); err != nil {
			return err
		}
	}
	return nil
}
