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

	"github.com/sunder-dev/sunder/nemesis"
)

// File is the name of the ledger in a search's directory, and InputFile that of the copy in a run's.
const File, InputFile = "ledger.json", "ledger-input.json"

// Version is the version of the format.
const Version = 1

// ErrVersion means that a ledger is not damaged, but from a later release.
var ErrVersion = fmt.Errorf("this sunder reads only version %d", Version)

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
	Version int    `json:"version"` // the version of the format, 1
	Target  string `json:"target"`  // the target's name, without a version
	// Overlaps counts the pairs of operations that were made to meet: by the operation that was held, then by the
	// failpoint, and then by the second operation. The empty failpoint counts attempts that caught nothing. Merging
	// adds up the searches. A goroutine may have been outside its operation, so they do not steer a search.
	Overlaps nemesis.Tried `json:"overlaps"`
	// Inside is like Overlaps, but credits only the holds that were inside their operation. It also has the failpoints
	// that each operation is known to pass. It steers a search.
	Inside nemesis.Tried `json:"inside,omitempty"`
	// Preferred names the failpoints that faults should prefer. Only the input of a run has it, and merging drops it.
	Preferred []string `json:"preferred,omitempty"`
	// Changed has the lines at which goroutines are stalled first, by file. Only the input of a run has it, too.
	Changed map[string][]int `json:"changed,omitempty"`
	// Omitted names the families of faults that the nemesis "search" leaves out. Only the input of a run that an
	// earlier release made has it.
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
	// Findings are a copy of what the search or merge that wrote the file has found, by signature. The next one replaces
	// them.
	Findings map[string]Finding `json:"findings"`
	// Archive has the findings from the ledgers of earlier releases, unchanged. Those ledgers lack this field.
	Archive []Archived `json:"archive"`
	// Searches are the latest 300 searches, oldest first.
	Searches []Search `json:"searches"`
}

// A Finding is all violations with one signature.
type Finding struct {
	First time.Time `json:"first"` // when it was first seen
	Last  time.Time `json:"last"`  // when it was last seen
	// Why, Command and Dir describe a run that had it. Dir is relative to the directory of that run's search.
	Why     string `json:"why"`
	Command string `json:"command"`
	Dir     string `json:"dir"`
	// With is the signature of the first finding of its row, if that is another one. They may have one cause, so only
	// one of them is replayed.
	With string `json:"with,omitempty"`
	// Replay is the smallest command that showed the finding again, or nil until it has a reproducer. It may be from
	// an earlier run than Command.
	Replay *Replay `json:"replay,omitempty"`
}

// Archived is a finding from the ledger of an earlier release.
type Archived struct {
	Signature string  `json:"signature"` // its signature, which repeats if merged ledgers differed about it
	Finding   Finding `json:"finding"`   // its entry in that ledger
}

// A Replay is the smallest command that showed a finding again, and how often fresh tries of it did.
type Replay struct {
	At         time.Time `json:"at"`         // when it was made
	Command    string    `json:"command"`    // the command line
	Tries      int       `json:"tries"`      // how often it was tried
	Reproduced int       `json:"reproduced"` // how many tries showed the finding
	// Server names the version and the planted bugs that Command tests, and Files are those that it reads.
	Server string   `json:"server"`
	Files  []string `json:"files,omitempty"`
}

// A Search is one invocation of the command.
type Search struct {
	Started time.Time     `json:"started"`         // when the search began
	Took    time.Duration `json:"took_ns"`         // its duration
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
	// have it, up to 100,000 counts in all, and none of an earlier release.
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
		Version: Version, Target: target, Overlaps: nemesis.Tried{}, Inside: nemesis.Tried{},
		Settings: map[string]bool{}, Failpoints: map[string]bool{},
		Features: map[string]map[string]bool{}, Findings: map[string]Finding{}, Archive: []Archived{},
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
	var stored Ledger
	limited := &io.LimitedReader{R: f, N: maxBytes}
	switch err := json.NewDecoder(limited).Decode(&stored); {
	case err != nil && limited.N == 0:
		return nil, fmt.Errorf("%s exceeds the limit of %d MiB for a ledger", path, maxBytes>>20)
	case err != nil:
		return nil, fmt.Errorf("%s is not a ledger: %w", path, err)
	}
	if err := stored.check(); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	l := New(stored.Target)
	l.Preferred = stored.Preferred
	l.Changed = stored.Changed
	l.Omitted = stored.Omitted
	maps.Copy(l.Findings, stored.Findings)
	if stored.Archive == nil { // an earlier release followed findings here, so this may be their only trace
		for signature, f := range stored.Findings {
			stored.Archive = append(stored.Archive, Archived{signature, f})
		}
	}
	return l, l.Merge(&stored) // which also replaces missing maps
}

func (l *Ledger) check() error {
	switch {
	case l.Version == 0 || l.Target == "":
		return errors.New(`it is not a ledger: it lacks "version" or "target"`)
	case l.Version != Version:
		return fmt.Errorf("the ledger has version %d, but %w", l.Version, ErrVersion)
	}
	return cmp.Or(checkCounts(l.Overlaps), checkCounts(l.Inside))
}

func checkCounts(tried nemesis.Tried) error {
	for first, points := range tried {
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

// Merge adds what another ledger of the same target knows, except for its Findings.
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
	l.Archive = []Archived{}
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
	if s.Took >= l.Searches[i].Took {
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
