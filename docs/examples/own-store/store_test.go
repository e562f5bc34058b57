package main

import (
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/targets/described"
)

// testOf returns a test of three processes under partitions and kills.
func testOf(t *testing.T, flags ...string) harness.Test {
	out, err := exec.CommandContext(t.Context(), "go", "build", "-o", "store", ".").CombinedOutput()
	require.NoError(t, err, string(out))
	d, err := described.Read("store.yaml")
	require.NoError(t, err)
	target, err := described.New(*d, flags...)
	require.NoError(t, err)
	faults, err := nemesis.Default().Parse("partition,kill", time.Second, time.Second)
	require.NoError(t, err)
	return harness.Test{Target: target, Nodes: 3, Lanes: faults, TimeLimit: 15 * time.Second, MinRate: 5, Seed: 1}
}

func TestTheStore(t *testing.T) { sunder.Require(t, testOf(t)) }

func TestStaleReadsAreFound(t *testing.T) {
	test := testOf(t, "--reads=local")
	test.FailFast = true
	test.TimeLimit = 3 * time.Minute // the run ends at its first violation
	o, err := sunder.Run(t.Context(), test)
	require.NoError(t, err)
	require.Equal(t, checking.Invalid, o.Verdict, o.Summary.Why)
}
