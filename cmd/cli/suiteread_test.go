package cli

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/reports"
)

func TestEntriesThatContradictThemselves(t *testing.T) {
	a := app{Catalogue: Default()}
	accept := writeFile(t, "accept.yaml", "findings: [{signature: linear/stale-read, reason: known}]")
	for entry, want := range map[string]string{
		"nemesis: kill, flags: {schedule: s.json}":           "a schedule replaces the nemesis",
		"expect: 'lacks:log/panic,bank/wrong-total'":         "no checker bank",
		"expect: 'finds:bank/wrong-total'":                   "no checker bank",
		"expect: 'invalid:threshold'":                        "no checker threshold",
		"expect: 'invalid:progress'":                         "never finds",
		"expect: valid, flags: {bug: stale-read}":            "never valid",
		"target: etcd, flags: {server-config: ''}":           "is empty",
		"flags: {schedule: ''}":                              "is empty",
		"expect: 'finds:bank/wrong-total,linear/stale-read'": "",

		fmt.Sprintf("expect: 'finds:linear/stale-read', flags: {accept: %q}", accept): "does not count",
	} {
		_, err := a.readSuite(writeFile(t, "s.yaml", "runs:\n  - {"+entry+"}"))
		if want == "" {
			require.NoError(t, err, entry)
			continue
		}
		require.ErrorContains(t, err, want, entry)
		require.ErrorContains(t, err, "s.yaml:2:", entry)
	}

	_, err := a.readSuite(writeFile(t, "s.yaml", "flags: {bug: stale-read}\nruns: [{expect: valid, flags: {bug: ''}}]"))
	require.NoError(t, err, "an entry may cancel a flag of the suite")
}

func TestExitCodesOfExpectations(t *testing.T) {
	stale := reports.Summary{Verdict: checking.Invalid, Violated: []string{"linear"}, Signatures: []string{"linear/stale-read"}}
	trouble := errors.New("disk full")
	for _, tt := range []struct {
		expect    reports.Expectation
		run       reports.Summary
		err, want error
	}{
		{"invalid", stale, nil, nil},
		{"invalid", stale, trouble, trouble},
		{"invalid", reports.Summary{Bug: "stale-read", Missed: true}, nil, verdictError(checking.Unknown)},
		{"lacks:linear/stale-read", stale, trouble, verdictError(checking.Invalid)},
		{"lacks:linear/lost-write", stale, nil, verdictError(checking.Unknown)},
	} {
		var f runFlags
		f.spec.Expect = tt.expect
		require.Equal(t, tt.want, f.judge(io.Discard, sunder.Outcome{Summary: tt.run}, tt.err), tt.expect)
	}
}

func TestAnExpectationIsValidatedWithTheSeedOfItsRun(t *testing.T) {
	file := writeFile(t, "s.yaml", "defaults: run\nruns: [{target: etcd, expect: 'lacks:fencing/stale-token'}]")
	seen := make(map[bool]bool)
	for seed := range uint64(20) {
		f := suiteFlags{Catalogue: Default(), seed: seed}
		p, err := f.planOf([]string{"--target", "etcd", "--seed", fmt.Sprint(1 + seed)})
		require.NoError(t, err)
		names, err := sunder.Runner{}.CheckersFor(*p.Test)
		require.NoError(t, err)
		hasChecker := slices.Contains(names, "fencing")
		seen[hasChecker] = true

		_, err = f.readSuite(file)
		require.Equal(t, hasChecker, err == nil, "seed %d: %v", seed, err)
	}
	require.Len(t, seen, 2)
}

func TestOnlyTakesTheNameThatJUnitShows(t *testing.T) {
	path := writeFile(t, "nightly.yaml", "runs: [{name: default, seed: [1, 2, 10]}]")
	for _, tt := range []struct{ name, seed, only, want string }{
		{"the terminal's name", "100", "default seed 102", "default seed 102"},
		{"JUnit's name", "100", "default seed 2", "default seed 102"},
		{"a name that begins others", "100", "default seed 1", "default seed 101"},
		{"the name in a merge", "100", "nightly: default seed 1", "default seed 101"},
		{"the terminal's name comes first", "1", "default seed 2", "default seed 2"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, stdout, stderr := typed(t, "suite", path, "--list", "--seed", tt.seed, "--only", tt.only)
			require.Equal(t, child.Valid, code, stderr)
			require.Equal(t, "valid    "+tt.want+"\n", stdout)
		})
	}
}
