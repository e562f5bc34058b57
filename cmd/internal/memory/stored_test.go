package memory

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/reports"
)

// Release 0755a3ee joined findings of different checkers, extended tickets to their rows, and counted the run that had
// discovered a finding in its rate.
func TestRowsOfRelease0755a3eeContinue(t *testing.T) {
	const read, write, crash = "linear/phantom-value", "linear/lost-write", "log/panic/keyerror/store-do-put"
	old, fix := ticket(read), fixed("4f2a9c1", read)
	old.Target = "store"
	fix.Target = "store"

	for name, c := range map[string]struct {
		tickets []tracking.Ticket
		shows   []string
		want    []string
	}{
		"two-checkers": {[]tracking.Ticket{old}, []string{crash}, []string{"ongoing " + crash, "accepted " + read}},
		"accepted":     {[]tracking.Ticket{old}, []string{read, write}, []string{"ongoing " + write, "ongoing " + crash, "accepted " + read}},
		"returned":     {[]tracking.Ticket{old, fix}, []string{read}, []string{"ongoing " + read + " " + write, "ongoing " + crash}},
	} {
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile(filepath.Join("../stored/testdata/0755a3ee/memories", name+".json"))
			require.NoError(t, err)
			var before state
			require.NoError(t, json.Unmarshal(text, &before))

			n := newNightly(t)
			require.NoError(t, os.Mkdir(n.path, 0o755))
			require.NoError(t, os.WriteFile(filepath.Join(n.path, File), text, 0o644))
			n.series = "nightly"
			n.class = "store"
			n.tickets = c.tickets
			n.night(at("store"))
			result := n.night(at("store", c.shows...))

			require.Equal(t, reports.Failed, result.Worst())
			require.Equal(t, c.want, rows(result))
			require.Len(t, result.Findings, len(before.Findings))
			for _, was := range before.Findings {
				for _, f := range result.Findings {
					if f.Signature == was.Signature {
						require.Equal(t, was.First, f.First)
						require.Equal(t, was.Hits+f.HitsTonight, f.Hits)
					}
					if f.Signature == crash {
						require.Zero(t, f.NeededRepeats, "no repeat had shown it")
					}
				}
			}
		})
	}
}
