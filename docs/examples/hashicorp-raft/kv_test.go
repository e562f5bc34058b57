package main

import (
	"os/exec"
	"testing"
)

// TestUnderFaults needs sunder on the PATH. Its exit code is 0 only if the search found no violation.
func TestUnderFaults(t *testing.T) {
	extent := []string{"--time-budget", "3m"}
	if testing.Short() { // one run, without the faults with which a search can meet a bug of the library
		extent = []string{"--time-budget", "1s", "--profile", "fixed", "--nodes", "3", "--nemesis", "kill@one"}
	}
	args := append([]string{"search", "--target", "kv.yaml"}, extent...)
	if summary, err := exec.CommandContext(t.Context(), "sunder", args...).CombinedOutput(); err != nil {
		t.Fatalf("sunder: %v\n%s", err, summary)
	}
}
