package reports

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/serial"
)

func TestMigrationAddsFacts(t *testing.T) {
	for _, tt := range []struct {
		checker, beside, model string
		want                   checking.Subject
	}{
		{"linear:register", "stats", "", checking.Linearizability},
		{"cycles", "progress", "", checking.Linearizability},
		{"cycles", "progress", "serializable", ""},
		{"cycles", "mine", "", ""}, // it may be today's check of a weak model
		{"mine", "progress", "", ""},
	} {
		stored := []checking.Result{{Checker: tt.checker}, {Checker: tt.beside}}
		addFacts(stored, serial.Model(tt.model))
		got := stored[0]
		require.Equal(t, tt.want, got.Subject, tt)
		require.Equal(t, tt.want != "", got.FindsLostWrites, tt)
	}
}
