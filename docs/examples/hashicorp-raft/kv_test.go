package main

import (
	"os/exec"
	"testing"
)

// TestUnderFaults needs sunder on the PATH. Its exit code is 0 only if the search found no violation.
func TestUnderFaults(t *testing.T) {
	sunder := exec.CommandContext(t.Context(), "sunder", "search", "--target", "kv.yaml", "--time-budget", "3m")
	if summary, err := sunder.CombinedOutput(); err != nil {
		t.Fatalf("sunder: %v\n%s", err, summary)
	}
}
