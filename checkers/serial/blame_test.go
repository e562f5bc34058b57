package serial

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// The wrong read is blamed, whether the correct one comes before it, around it, within it or after it.
func TestTheWrongReadIsBlamed(t *testing.T) {
	slow := done("w 7 6", 3, 0)
	slow.kind = history.Info
	registers := []txnSpec{done("w 7 4, w 9 1", 1, 2), done("w 8 9, w 7 6", 3, 4)}
	lists := []txnSpec{done("a 7 4", 1, 2), done("a 7 6", 3, 4)}
	for _, c := range []struct {
		name         string
		before       []txnSpec
		wrong, right string
		want         Anomaly
	}{
		{"a stale register", registers, "g 7 4", "g 7 6", RealTime},
		{"half of a transaction", registers, "g 8 9, g 7 4", "g 7 6", RealTime},
		{"each reader sees another key", registers, "g 8 9, g 7 4", "g 9 1, g 7 6", GSingle},
		{"an indeterminate write", []txnSpec{registers[0], slow, done("g 7 6", 5, 6)}, "g 7 4", "g 7 6", RealTime},
		{"a list in the wrong order", lists, "r 7 6 4", "r 7 4 6", IncompatibleOrder},
		{"a list with a gap", lists, "r 7 6", "r 7 4 6", IncompatibleOrder},
		{"the only read of a list", lists, "r 7 6 4", "r 8", RealTime},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, right := range [][2]int{{10, 11}, {10, 30}, {10, 22}, {21, 22}, {21, 30}, {30, 31}} {
				wrong := done(c.wrong, 20, 25)
				txns, err := loadDefault(historyOf(t, append(slices.Clone(c.before), wrong, done(c.right, right[0], right[1]))...))
				require.NoError(t, err)
				f, err := Check(t.Context(), txns)
				require.NoError(t, err)
				require.Equal(t, c.want, f.Anomaly, f.Why)
				require.Contains(t, slices.Concat(f.Txns, f.Witnesses), f.Culprit, f.Why)
				require.EqualValues(t, wrong.begin, txns.All[f.Culprit].Begin, "beside a read at %v: %s", right, f.Why)
			}
		})
	}
}
