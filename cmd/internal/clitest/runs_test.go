package clitest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

func TestOnlyStarvedRunsAreRetried(t *testing.T) {
	const starved = "  raft/register/mix seed 1; the machine was starved: others used 60 % of its processors\n"
	for name, c := range map[string]struct {
		code   int
		output string
		runs   int
	}{
		"unknown on a busy machine": {child.Unknown, "progress unknown\nUNKNOWN" + starved, 2},
		"as 'sunder down' says it":  {child.Unknown, "unknown: progress: too few. But the machine was starved: ", 2},
		"a starved node":            {child.Unknown, "recovery unknown  n2 was starved\nUNKNOWN  raft/register/mix", 2},
		"unknown on a quiet one":    {child.Unknown, "UNKNOWN  raft/register/mix seed 1\n", 1},
		"invalid":                   {child.Invalid, "INVALID" + starved, 1},
		"valid":                     {child.Valid, "VALID" + starved, 1},
		"error":                     {child.Error, "UNKNOWN" + starved, 1},
	} {
		t.Run(name, func(t *testing.T) {
			runs := 0
			code, _ := RetryStarved(t, func() (int, string) { runs++; return c.code, c.output })
			require.Equal(t, c.code, code)
			require.Equal(t, c.runs, runs)
		})
	}
}
