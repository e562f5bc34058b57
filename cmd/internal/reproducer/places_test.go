package reproducer

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestNumberedPlacesGetTheNamesOfARun(t *testing.T) {
	steps := func(stalled, held string) *Schedule {
		return &Schedule{Faults: []Step{
			{sentence: "at 1.5s failpoint:stall:" + stalled + ":1.5s n1 for 200ms"},
			{sentence: "at 2s failpoint:crash:wal.Save~disks.1 n1 for 1s"},
			{object: []byte(`{"with":{"caught":{"n1":["beforeSave","` + held + `"]},"version":"v3.5.1"}}`)},
			{object: []byte(`{"with":{"point":"` + stalled + `"}}`)},
		}}
	}
	r := Reproducer{Schedule: steps("raft-wal.Save.1", "raft.run.select.12")}
	require.Equal(t, []string{"raft-wal.Save.1", "raft.run.select.12"}, r.NumberedPlaces())

	dir := t.TempDir()
	const run = `{"index":0,"at":1,"process":-1,"kind":"invoke","f":"freeze","value":{"id":1,"fault":{}}}
{"index":1,"at":2,"process":-1,"kind":"ok","f":"freeze","value":{"id":1,"evidence":{"held_at":{"n1":["a"]},` +
		`"failpoint_numbers":{"raft-wal.Save~mu.Lock":"raft-wal.Save.1"},` +
		`"failpoint_numbers_2":{"raft.run~case.tick":"raft.run.select.12"}}}}
`
	require.NoError(t, os.WriteFile(filepath.Join(dir, history.File), []byte(run), 0o600))
	named, err := r.WithPlacesOf(dir)
	require.NoError(t, err)
	require.Equal(t, steps("raft-wal.Save~mu.Lock", "raft.run~case.tick"), named.Schedule)
	require.Empty(t, named.NumberedPlaces())
	require.Len(t, r.NumberedPlaces(), 2, "the original is unchanged")

	named, err = Reproducer{Nemesis: "failpoint:crash:raft-wal.Save.1@one=1.5s/1s"}.WithPlacesOf(dir)
	require.NoError(t, err)
	require.Equal(t, "failpoint:crash:raft-wal.Save~mu.Lock@one=1.5s/1s", named.Nemesis)

	_, err = Reproducer{Schedule: steps("raft-wal.Save.2", "beforeSave")}.WithPlacesOf(dir)
	require.ErrorContains(t, err, "does not say which statement has the failpoint raft-wal.Save.2")
}
