// Package suite forwards to [suite], its new location.
//
// Deprecated: Use package cmd/suite.
package suite

import (
	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/cmd/suite"
	"github.com/sunder-dev/sunder/reports"
)

// Suite is [suite.Suite].
type Suite = suite.Suite

// Cell is [suite.Cell].
type Cell = suite.Cell

// Expectation is [reports.Expectation].
type Expectation = reports.Expectation

// The expectations that name no checker.
const (
	Valid   = reports.ExpectValid
	Invalid = reports.ExpectInvalid
)

// Rules validate the flags and the test cases of a suite.
type Rules struct {
	Flag func(name, value string) error
	Cell func(Cell) error
}

// Parse calls [suite.Parse]. Expectations may name the built-in checkers.
func Parse(name string, text []byte, rules Rules) (*Suite, error) {
	return suite.Parse(name, text, suite.Rules{
		Flag: rules.Flag, Cell: rules.Cell,
		Expect: func(e Expectation) error { return e.Check(checkers.Default()) },
	})
}

// Shard calls [suite.Shard].
func Shard(cells []Cell, i, n int) []Cell { return suite.Shard(cells, i, n) }
