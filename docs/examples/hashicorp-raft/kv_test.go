package main

import (
	"os/exec"
	"testing"
)

// TestUnderFaults needs sunder on the PATH. Its exit code is 0 only for a valid run.
func TestUnderFaults(t *testing.T) {
	sunder := exec.CommandContext(t.Context(), "sunder", "run", "--target", "kv.yaml")
	if summary, err := sunder.CombinedOutput(); err != nil {
		t.Fatalf("sunder: %v\n%s", err, summary)
	}
}
