package ledger

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/stored"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

var midnight = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

// shard returns a ledger that has continued from an empty one.
func shard(i int) *Ledger {
	l, name, at := New("etcd"), fmt.Sprint("point", i), midnight.Add(time.Duration(i)*time.Hour)
	l.Inside = nemesis.Tried{"compact": {name: {"crash": 1, "*": 1, "": 1}, "shared": {"crash": i}, "passed": {}}}
	l.Failpoints = map[string]bool{"point1": false, "point2": false, "point3": false, name: true}
	l.reach(goalsGroup, "goal", i == 2)
	l.addSettings([]string{name})
	l.Archive = []Archived{{"log/panic", Finding{Last: at}}, {"log/common", Finding{Last: midnight}}}
	l.PutSearch(Search{Started: midnight, Shard: i, Valid: 10})
	return l
}

func TestMergeInAnyOrderAndMoreThanOnce(t *testing.T) {
	merged := func(order ...int) *Ledger {
		l := New("etcd")
		for _, i := range order {
			require.NoError(t, l.Merge(shard(i)))
		}
		return l
	}
	l := merged(1, 2, 3)
	require.Equal(t, l, merged(3, 1, 2, 1, 3))
	require.Equal(t, Sample{Runs: 30, Failpoints: 3, Overlaps: 4}, l.Totals())
	require.True(t, l.Features[goalsGroup]["goal"])
	require.Equal(t, []Archived{
		{"log/common", Finding{Last: midnight}},
		{"log/panic", Finding{Last: midnight.Add(time.Hour)}},
		{"log/panic", Finding{Last: midnight.Add(2 * time.Hour)}},
		{"log/panic", Finding{Last: midnight.Add(3 * time.Hour)}},
	}, l.Archive)
	require.EqualError(t, l.Merge(New("consul")), "the ledger is for consul, not for etcd")
}

// A migration drops only the table "overlaps", and moves the findings to the archive.
func TestMigrationKeepsAllThatIsUsed(t *testing.T) {
	paths := slices.Concat(stored.Glob(t, "search/*/"+File), stored.Glob(t, "blocks/*/"+File),
		stored.Glob(t, "*/*/*/"+InputFile), []string{filepath.Join("testdata", "ledger-v1.json")})
	for _, path := range paths {
		before, err := os.ReadFile(path)
		require.NoError(t, err)
		migrated, err := Read(path)
		require.NoError(t, err)
		var written bytes.Buffer
		require.NoError(t, migrated.Encode(&written))

		lost, err := stored.Lost(before, written.Bytes())
		require.NoError(t, err)
		moved := regexp.MustCompile(`^\.(version$|overlaps\.|findings\.|searches\[\d+\]\.added\.overlaps )`)
		require.Empty(t, slices.DeleteFunc(lost, moved.MatchString), path)

		var old struct{ Findings map[string]json.RawMessage }
		require.NoError(t, json.Unmarshal(before, &old))
		require.Len(t, migrated.Archive, len(old.Findings), path)
		for _, a := range migrated.Archive {
			text, err := json.Marshal(a.Finding)
			require.NoError(t, err)
			require.JSONEq(t, string(old.Findings[a.Signature]), string(text), path)
		}
	}
}

func TestOverlapsOutsideTheirOperationSteerNothing(t *testing.T) {
	l, err := Read(filepath.Join("testdata", "ledger-v1.json"))
	require.NoError(t, err)
	require.Empty(t, l.Inside)
	require.Empty(t, l.Met())
}

func TestReadRefusesOtherFiles(t *testing.T) {
	for text, want := range map[string]string{
		``:                                "is not a ledger",
		`{"version":1,"faults":[]}`:       `it lacks "version" or "target"`,
		`{"version":3,"target":["etcd"]}`: "has format version 3, but this sunder reads only up to version 2; upgrade sunder",
		`{"version":1,"target":"etcd","inside":{"compact":{"p":{"crash":-1}}}}`: "negative",
	} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, File), []byte(text), 0o644))
		_, err := Read(dir)
		require.ErrorContains(t, err, want, text)
	}
}

func TestRecord(t *testing.T) {
	l := New("etcd")
	record := func(nodes string, survey history.Failpoints) {
		b := reportstest.NewBuilder(t)
		b.Note(history.Controller, history.FTest, "", history.Test{
			Version: 1, Checkers: []string{"linear"}, Randomized: []string{"nodes", "clients", "target-flag"},
			Options: map[string]string{"nodes": nodes, "clients": "17", "target-flag": "b=2,a=1", "seed": "1"},
		})
		b.Note(history.Controller, history.FFailpoints, "", survey)
		l.Record(&b.History, reports.Summary{Coverage: reports.Coverage{{Name: "seen"}, {Name: "unseen", Unseen: true}}})
	}
	record("3", history.Failpoints{Passed: []string{"a", "old"}, Missed: []string{"b", "c"}})
	record("5", history.Failpoints{Passed: []string{"b"}, Missed: []string{"a", "c"}})
	require.Equal(t, map[string]bool{"a": true, "b": true, "c": false}, l.Failpoints)
	require.Equal(t, map[string]map[string]bool{goalsGroup: {"seen": false}}, l.Features)
	require.Equal(t, map[string]bool{"nodes=3 a=1": true, "nodes=3 b=2": true, "nodes=5 a=1": true, "nodes=5 b=2": true, "a=1 b=2": true}, l.Settings)
}

// The ledger is filled beyond all its bounds, with every operation held at every failpoint of a server like etcd.
func TestSizeIsBounded(t *testing.T) {
	l := New("etcd")
	firsts, seconds := l.Inside.Operations()
	counts, found := map[string]int{}, map[string]int{}
	for _, second := range seconds {
		counts[second] = 1000
	}
	for i := range 300 {
		signature, long := fmt.Sprint("linear/stale-read/", i), strings.Repeat("x", 1500)
		f := Finding{Why: long, Command: long, Replay: &Replay{Command: long}}
		l.Archive = append(l.Archive, Archived{signature, f})
		if i < 20 {
			found[signature] = 1
		}
	}
	for _, first := range firsts {
		l.Inside[first] = map[string]map[string]int{}
		for i := range 1000 {
			point := fmt.Sprint("storage.mvcc.watchableStore.syncWatchersLoop.select.", i)
			l.Failpoints[point] = true
			l.Inside[first][point] = counts
		}
	}
	for i := range 2 * maxSettings {
		l.addSettings([]string{fmt.Sprint("watch-progress-notify-interval=100ms snapshot-catchup-entries=", i)})
	}
	caveats := map[string]int{}
	for i := range 20 {
		caveats[fmt.Sprint(strings.Repeat("x", 160), i)] = 1
	}
	s := Search{Found: found, Caveats: caveats}
	for ; s.Valid < 2000; s.Valid++ {
		New("etcd").Sample(&s)
		require.LessOrEqual(t, len(s.Samples), maxSamples)
	}
	require.Greater(t, len(s.Samples), maxSamples/4)
	require.Less(t, s.Samples[1].Runs, 500, "early samples are kept, too")
	for night := range 2 * maxSearches {
		s.Started = midnight.AddDate(0, 0, night)
		l.PutSearch(s)
	}
	path := filepath.Join(t.TempDir(), File)
	require.NoError(t, reports.ReplaceFile(path, l.Encode))
	info, err := os.Stat(path)
	require.NoError(t, err)
	require.Less(t, info.Size(), int64(maxBytes/2), "even a full table of overlaps is far from what cannot be read")
}

func TestTheSizeLimitIsNamed(t *testing.T) {
	path := filepath.Join(t.TempDir(), File)
	require.NoError(t, os.WriteFile(path, []byte(`{"version":1,"target":"`+strings.Repeat("x", maxBytes)+`"}`), 0o644))
	_, err := Read(path)
	require.ErrorContains(t, err, "exceeds the limit of 64 MiB")
}
