package story

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/sunder-dev/sunder/checkers"
)

// An anomaly without a kind would have the headline "Violation", and rank last.
func TestEveryAnomalyHasAKind(t *testing.T) {
	for name, entry := range checkers.Default() {
		if name == "cycles" { // its anomalies share the kind transactional
			continue
		}
		for _, anomaly := range entry.Facts.Anomalies {
			listed := slices.ContainsFunc(kinds, func(k kind) bool { return k.anomaly == anomaly })
			assert.True(t, listed, "add %q of checker %s to kinds", anomaly, name)
		}
	}
}
