package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/targets/described"
)

// testOf returns a test of the store that kv.yaml describes, with extra flags for its nodes.
func testOf(t *testing.T, flags ...string) harness.Test {
	d, err := described.Read("kv.yaml")
	require.NoError(t, err)
	target, err := described.New(*d, flags...)
	require.NoError(t, err)
	return harness.Test{Target: target, TimeLimit: 15 * time.Second, MinRate: 5, Seed: 1}
}

// Five nodes stay linearizable under partitions, kills, pauses and delays.
func TestTheStore(t *testing.T) {
	sunder.Require(t, testOf(t))
}

// A store that serves reads from any node's local state is caught.
func TestLocalReadsAreFound(t *testing.T) {
	test := testOf(t, "--reads=local")
	test.FailFast = true
	test.TimeLimit = 3 * time.Minute // the run ends at its first violation
	o, err := sunder.Run(t.Context(), test)
	require.NoError(t, err)
	require.Equal(t, checking.Invalid, o.Verdict, o.Summary.Why)
}
