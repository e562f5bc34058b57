package memory

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/cmd/internal/stored"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/history"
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
			text, err := os.ReadFile(stored.Path("0755a3ee/memories/" + name + ".json"))
			require.NoError(t, err)
			var before stateV1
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

func TestAMigratedStateIsWhole(t *testing.T) {
	for _, path := range slices.Concat(stored.Glob(t, "memories/*"), stored.Glob(t, "*/memory/"+File)) {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		migrated, err := readState(path)
		require.NoError(t, err, path)
		m := Memory{state: migrated, path: t.TempDir(), sys: &recordtest.System{}}
		require.NoError(t, m.save(File))
		written, err := os.ReadFile(filepath.Join(m.path, File))
		require.NoError(t, err)

		lost, err := stored.Lost(text, written)
		require.NoError(t, err)
		require.Empty(t, slices.DeleteFunc(lost, func(field string) bool {
			return field == ".version" || field == ".linked" || strings.HasPrefix(field, ".findings[")
		}), path)

		var old stateV1
		require.NoError(t, json.Unmarshal(text, &old))
		s, err := readState(filepath.Join(m.path, File))
		require.NoError(t, err)
		require.Equal(t, version, s.Version)
		require.Len(t, tracking.Listing(rowsOf(s.Rows), ""), len(old.Findings), path)
		for _, was := range old.Findings {
			requireKept(t, was, s.Rows)
		}
	}
}

// requireKept checks that one of some rows has a finding of version 1.
func requireKept(t *testing.T, was findingV1, rows []row) {
	t.Helper()
	i := slices.IndexFunc(rows, func(r row) bool { return tracking.Rows{r.Row}.Has(was.Target, was.Signature) })
	require.GreaterOrEqual(t, i, 0, was.Signature)
	r := rows[i]
	f := r.Findings[slices.IndexFunc(r.Findings, func(f tracking.Finding) bool { return f.Signature == was.Signature })]

	require.Equal(t, []any{was.First, was.Last, was.Hits, was.Counted, was.Example.ID, was.Runs, was.Accepted, was.Added},
		[]any{f.First, f.Last, f.Hits, f.Counted, f.Example.ID, r.Runs, r.Accepted, r.Added})
	require.Equal(t, was.Before != nil, r.Before.Has(was.Target, was.Signature))
	if was.Sources != nil {
		require.Equal(t, was.Sources, r.Sources)
		require.Equal(t, was.Example, f.Example)
	}
}

// The suite in the samples named tickets has one entry, which names no workload.
const (
	storedClass  = "raft/local/register/none bug=cas-unchecked mix=write=20,cas=80"
	currentClass = "raft/local/(default)/none bug=cas-unchecked mix=write=20,cas=80"
)

// continuing returns the job of a copy of such a sample's memory, and the signatures of its row.
func continuing(t *testing.T, sample string) (n *nightly, signatures []string) {
	n = newNightly(t)
	require.NoError(t, os.CopyFS(n.path, os.DirFS(sample)))
	s, err := readState(filepath.Join(n.path, File))
	require.NoError(t, err)
	for _, f := range s.Rows[0].Findings {
		signatures = append(signatures, f.Signature)
	}
	n.series = "nightly"
	n.class = currentClass
	n.tickets = []tracking.Ticket{{About: "OPS-7", Target: "raft", Signatures: signatures}}
	return n, signatures
}

func TestAMigratedMemoryKnowsItsTestCases(t *testing.T) {
	for _, sample := range stored.Glob(t, "tickets/memory") {
		// The user may first keep the former name, by naming the workload.
		for _, classes := range [][]string{{currentClass}, {storedClass, currentClass}} {
			n, signatures := continuing(t, sample)
			before, err := readState(filepath.Join(n.path, File))
			require.NoError(t, err)

			for i, class := range classes {
				n.class = class
				result := n.night(shows(signatures...))
				require.Equal(t, []string{"accepted " + strings.Join(signatures, " ")}, rows(result))
				sources := result.Rows[0].Sources
				require.Len(t, sources, 1)
				require.Equal(t, class, sources[0].Class)
				require.Equal(t, before.Rows[0].Sources[0].Hits+i+1, sources[0].Hits)
				require.Equal(t, before.Rows[0].Sources[0].Rate(), sources[0].Rate())

				after, err := readState(filepath.Join(n.path, File))
				require.NoError(t, err)
				require.Equal(t, map[string]reports.Status{class: reports.Failed}, after.Nights[0].Cases)
			}
		}
	}
}

// A night of version 1 has the former names too, even if the memory that it is merged into is new.
func TestAMigratedNightKeepsItsTestCases(t *testing.T) {
	for _, sample := range stored.Glob(t, "tickets/night") {
		n, dir := newNightly(t), t.TempDir()
		require.NoError(t, os.CopyFS(dir, os.DirFS(sample)))
		r, err := record.Load(t.Context(), record.Machine{}, dir)
		require.NoError(t, err)
		m := Open(t.Context(), record.Machine{}, n.path, n.Options)
		defer m.Close()

		require.NoError(t, m.Keep(dir, r.Result(), true))

		rows := m.Recall(dir, "the next night", map[string][]string{"nightly": {currentClass}}).Rows
		require.Len(t, rows, 1)
		require.Equal(t, currentClass, rows[0].Sources[0].Class)
	}
}

func TestAliases(t *testing.T) {
	for class, want := range map[string]string{
		"raft/auto/register/mix nodes=3":    "raft/auto/(default)/(default) nodes=3",
		"raft/auto/register/mix":            "raft/auto/register/(default)",
		"a/register/mix.yaml/auto/set/mix":  "a/register/mix.yaml/auto/set/(default)",
		"raft/auto/register/pause=1s/500ms": "raft/auto/(default)/pause=1s/500ms",
	} {
		var m Memory
		m.Aliases = map[string][]string{}
		m.addAliases(class)
		require.Equal(t, want, m.classAmong([]string{"other", want}, class))
		require.Equal(t, class, m.classAmong([]string{want, class}, class))
	}
}

// The last night of a sample is added again by this sunder, as after --resume.
func TestAMigratedNightReplacesItself(t *testing.T) {
	for _, sample := range stored.Glob(t, "tickets/memory") {
		n, _ := continuing(t, sample)
		m := Open(t.Context(), &recordtest.System{}, n.path, n.Options)
		want := m.Rows[0].Findings[0].Hits

		r, err := record.Load(t.Context(), m.sys, filepath.Join(sample, "..", "night"))
		require.NoError(t, err)
		require.NoError(t, m.complete(t.Context(), filepath.Join(sample, "..", "night"), r.Result().Started))
		require.Len(t, m.Rows, 1)
		require.Len(t, m.Nights, 2)
		require.Equal(t, want, m.Rows[0].Findings[0].Hits)
		require.NoError(t, m.Close())
	}
}

// The first night after an upgrade is killed before each of its writes in turn. The next one knows all that was stored.
func TestAKillDuringAMigrationLosesNothing(t *testing.T) {
	for _, sample := range stored.Glob(t, "tickets/memory") {
		text, err := os.ReadFile(filepath.Join(sample, File))
		require.NoError(t, err)
		var old stateV1
		require.NoError(t, json.Unmarshal(text, &old))

		for allowed, killed := 0, true; killed; allowed++ {
			n, signatures := continuing(t, sample)
			writes := 0
			n.beforeWrite = func(bool) error {
				writes++
				if writes > allowed {
					return os.ErrProcessDone
				}
				return nil
			}
			n.night(valid)
			killed = writes > allowed

			n.beforeWrite = nil
			result := n.night(valid)
			where := fmt.Sprintf("%s, after %d writes", sample, allowed)
			require.Equal(t, []string{"accepted " + strings.Join(signatures, " ")}, rows(result), where)
			require.NotContains(t, fmt.Sprint(result.Warnings), n.path, where)
			source := result.Rows[0].Sources[0]
			require.Equal(t, old.Findings[0].Hits, result.Findings[0].Hits, where)
			require.Equal(t, old.Findings[0].Sources[0].Rate(), source.Rate(), where)
			require.Equal(t, currentClass, source.Class, where)
			require.FileExists(t, filepath.Join(n.path, evidenceOf(source.Example), "reproducer.yaml"), where)
			for _, name := range []string{File, backupFile} {
				s, err := readState(filepath.Join(n.path, name))
				require.NoError(t, err, where)
				require.Equal(t, version, s.Version, where)
				require.Equal(t, old.Nights[0].Counts, s.Nights[0].Counts, where)
			}
		}
	}
}

func TestANewerLedgerInAMemoryStays(t *testing.T) {
	const newer = `{"version":3}`
	n := newNightly(t)
	n.night(bugA)
	page := n.page()
	m := Open(t.Context(), &recordtest.System{}, n.path, n.Options)
	defer m.Close()
	require.NoError(t, os.Mkdir(filepath.Join(n.path, ledgersDir), 0o755))
	require.NoError(t, os.WriteFile(m.ledgerPath("raft"), []byte(newer), 0o644))
	require.NoError(t, reports.ReplaceFile(filepath.Join(n.out, ledger.File), ledger.New("raft").Encode))

	require.ErrorIs(t, m.Keep(n.out, record.Result{}, true), history.ErrNewer)

	text, err := os.ReadFile(m.ledgerPath("raft"))
	require.NoError(t, err)
	require.Equal(t, newer, string(text))
	require.Equal(t, page, n.page())
}

// Only the finding that shows again returns. The other one of its closed row stays closed, whichever was the first.
func TestTheRestOfARowStays(t *testing.T) {
	for _, returned := range bugAB.Signatures {
		n := newNightly(t)
		n.repeat = &bugAB
		n.night(bugAB)
		n.repeat = &valid
		require.Equal(t, []string{"no longer reproduced log/a log/b"}, rows(n.night(valid)))
		n.repeat = nil
		require.Equal(t, []string{"returned " + returned}, rows(n.night(shows(returned))))
		require.Equal(t, []string{"returned " + returned}, rows(n.resume(valid)))
		require.Equal(t, []string{"ongoing " + returned}, rows(n.night(valid)))

		s, err := readState(filepath.Join(n.path, File))
		require.NoError(t, err)
		require.Len(t, s.Rows, 2)
		require.Equal(t, tracking.Closed, s.Rows[1].State)
	}
}
