package main

import (
	"os/exec"
	"strings"
	"testing"
)

// TestUnderFaults needs sunder on the PATH. Its exit code is 0 only if the search found no violation.
func TestUnderFaults(t *testing.T) {
	extent := []string{"--time-budget", "3m"}
	if testing.Short() { // one run, without the faults with which a search can meet a bug of the library
		extent = strings.Fields("--time-budget 1s --profile fixed --nodes 3 --min-rate 5 --nemesis kill@one")
	}
	args := append([]string{"search", "--target", "kv.yaml"}, extent...)
	if summary, err := exec.CommandContext(t.Context(), "sunder", args...).CombinedOutput(); err != nil {
		t.Fatalf("sunder: %v\n%s", err, summary)
	}
}
