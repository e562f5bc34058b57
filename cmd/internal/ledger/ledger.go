// Package ledger keeps what the runs of 'sunder search' have tried and reached, over many nights. It does not follow
// findings; package memory does.
//
// A ledger's size does not depend on the number of runs. Each search notes what it has added to the counts, so a merge
// counts each search once. Shards that continued from one ledger, their retries and their merges can therefore be
// merged in any order, and more than once.
package ledger

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis"
)

// File is the name of the ledger in a search's directory, and InputFile that of the copy in a run's.
const File, InputFile = "ledger.json", "ledger-input.json"

// version is the version of the format.
const version = 2

// These bound the size of a ledger.
const (
	maxSettings = 20_000
	maxSearches = 300
	maxSamples  = 32
	maxAdded    = 100_000  // counts in all Search.Added
	maxBytes    = 64 << 20 // of a file that is read
)

// A Ledger is the record of what "sunder search" has tried on one target, whatever its version. A search rewrites it
// after every run.
type Ledger struct {
	Version int    `json:"version"` // the version of the format
	Target  string `json:"target"`  // the target's name, without a version
	// Inside counts the pairs of operations that were made to meet, and credits only the holds that were inside their
	// operation. It steers a search. Merging adds up the searches.
	Inside nemesis.Tried `json:"inside,omitempty"`
	// Preferred names the failpoints that faults should prefer. Only the input of a run has it, and merging drops it.
	Preferred []string `json:"preferred,omitempty"`
	// Changed has the lines at which goroutines are stalled first, by file. Only the input of a run has it, too.
	Changed map[string][]int `json:"changed,omitempty"`
	// Omitted names the families of faults that the nemesis "search" leaves out. Only a migrated input has it.
	Omitted []string `json:"omitted,omitempty"`
	// Settings has up to 20,000 pairs of randomized settings that some run had together.
	Settings map[string]bool `json:"settings"`
	// Failpoints says for each failpoint of the server whether a run has passed it.
	Failpoints map[string]bool `json:"failpoints"`
	// Blocks counts the passes through each block of the latest server that has run at all. A search stalls goroutines
	// where the counts are low. Only their ratios matter, so merging keeps those of the ledger that has seen more.
	Blocks map[string]uint64 `json:"blocks,omitempty"`
	// Features says for coverage goals and parts of the API whether a run has reached them, by group and then by name.
	Features map[string]map[string]bool `json:"features"`
	// Archive has the findings that migration has taken over. A search adds none.
	Archive []Archived `json:"archive,omitempty"`
	// Searches are the latest 300 searches, oldest first.
	Searches []Search `json:"searches"`
}

// A Search is one invocation of the command.
type Search struct {
	Started time.Time     `json:"started"`         // when the search began
	Elapsed time.Duration `json:"took_ns"`         // its duration
	Seed    uint64        `json:"seed"`            // its seed
	Shard   int           `json:"shard,omitempty"` // its shard, if any
	// Valid, Invalid, Unknown and Errors count its runs by their result.
	Valid   int `json:"valid"`
	Invalid int `json:"invalid"`
	Unknown int `json:"unknown"`
	Errors  int `json:"errors"`
	// Found counts its runs by the signatures that they had.
	Found map[string]int `json:"found,omitempty"`
	// Caveats counts its runs by the known bugs that they tolerated or avoided, and by what they did not check.
	Caveats map[string]int `json:"caveats,omitempty"`
	// Samples are snapshots of the ledger's growth during the search.
	Samples []Sample `json:"samples"`
	// Added has what its runs added to the counts of the ledger, by table and then by name. Only the latest searches
	// have it, up to 100,000 counts in all.
	Added Counts `json:"added,omitzero"`
}

// Runs returns the number of runs.
func (s Search) Runs() int { return s.Valid + s.Invalid + s.Unknown + s.Errors }

// A Sample has the totals of the ledger after some runs of a search.
type Sample struct {
	// Runs is the number of runs so far.
	Runs int `json:"runs"`
	// Failpoints, Blocks and Overlaps are the totals of the ledger at that point, and Findings is that of the search.
	Failpoints int `json:"failpoints"`
	Blocks     int `json:"blocks,omitempty"`
	Overlaps   int `json:"overlaps"`
	Findings   int `json:"findings"`
}

// New returns an empty ledger for the target with this name.
func New(target string) *Ledger {
	return &Ledger{
		Version: version, Target: target, Inside: nemesis.Tried{},
		Settings: map[string]bool{}, Failpoints: map[string]bool{},
		Features: map[string]map[string]bool{},
	}
}

// Read reads a ledger from a file, or from a search's directory.
func Read(path string) (*Ledger, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, File)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxBytes+1))
	if err != nil {
		return nil, err
	}
	if len(text) > maxBytes {
		return nil, fmt.Errorf("%s exceeds the limit of %d MiB for a ledger", path, maxBytes>>20)
	}

	var stored Ledger
	err = json.Unmarshal(text, &stored) // a field of another type does not hide the version
	if err := history.CheckVersion(stored.Version, version); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if stored.Version == 1 {
		stored, err = migrate(text)
	}
	if err := cmp.Or(err, stored.check()); err != nil {
		return nil, fmt.Errorf("%s is not a ledger: %w", path, err)
	}

	l := New(stored.Target)
	l.Preferred = stored.Preferred
	l.Changed = stored.Changed
	l.Omitted = stored.Omitted
	return l, l.Merge(&stored) // which also replaces missing maps
}

func (l *Ledger) check() error {
	if l.Version < 1 || l.Target == "" {
		return errors.New(`it lacks "version" or "target"`)
	}
	for first, points := range l.Inside {
		for _, counts := range points {
			if slices.ContainsFunc(slices.Collect(maps.Values(counts)), func(n int) bool { return n < 0 }) {
				return fmt.Errorf("the overlaps of %q have a negative count", first)
			}
		}
	}
	return nil
}

// Encode writes the ledger.
func (l *Ledger) Encode(w io.Writer) error { return json.NewEncoder(w).Encode(l) }

// Merge adds what another ledger of the same target knows.
func (l *Ledger) Merge(other *Ledger) error {
	if other.Target != l.Target {
		return fmt.Errorf("the ledger is for %s, not for %s", other.Target, l.Target)
	}
	l.mergeCounts(other)
	l.mergeBlocks(other.Blocks)
	l.addSettings(slices.Sorted(maps.Keys(other.Settings)))
	for name, passed := range other.Failpoints {
		l.Failpoints[name] = l.Failpoints[name] || passed
	}
	for group, features := range other.Features {
		for name, reached := range features {
			l.reach(group, name, reached)
		}
	}
	l.archive(other.Archive)
	for _, s := range other.Searches {
		l.PutSearch(s)
	}
	l.forgetAdded()
	return nil
}

// archive adds the entries that the archive lacks. It sorts them, so that the order of merges does not matter.
func (l *Ledger) archive(more []Archived) {
	byText := map[string]Archived{}
	for _, a := range slices.Concat(l.Archive, more) {
		text, _ := json.Marshal(a) // it came from JSON
		byText[string(text)] = a
	}
	l.Archive = nil
	for _, text := range slices.Sorted(maps.Keys(byText)) {
		l.Archive = append(l.Archive, byText[text])
	}
}

// PutSearch adds a search, or replaces an earlier state of it.
func (l *Ledger) PutSearch(s Search) {
	i, found := l.findSearch(s)
	if !found {
		l.Searches = slices.Insert(l.Searches, i, s)
	}
	s.Added = larger(s.Added, l.Searches[i].Added) // a copy, because that of a running search grows
	if s.Elapsed >= l.Searches[i].Elapsed {
		l.Searches[i] = s
	}
	l.Searches[i].Added = s.Added
	l.Searches = l.Searches[max(0, len(l.Searches)-maxSearches):]
}

// findSearch returns the index that a search has, or would have.
func (l *Ledger) findSearch(s Search) (i int, found bool) {
	return slices.BinarySearchFunc(l.Searches, s, func(a, b Search) int {
		return cmp.Or(a.Started.Compare(b.Started), cmp.Compare(a.Shard, b.Shard), cmp.Compare(a.Seed, b.Seed))
	})
}

// Runs returns the number of runs of all searches that the ledger remembers.
func (l *Ledger) Runs() (runs int) {
	for _, s := range l.Searches {
		runs += s.Runs()
	}
	return runs
}
