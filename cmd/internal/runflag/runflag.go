// Package runflag says what each flag of 'sunder run' means.
//
// The meanings are a table, and not annotations of a flag set, because suites, reproducers and records need them
// without a catalogue from which to declare the flags. The option of a target, fleet or workload needs no row: it is
// then a part of the server.
package runflag

import (
	"encoding/csv"
	"errors"
	"io"
	"slices"
	"strings"
)

// A Meaning is a set of properties of a flag.
type Meaning uint

// The properties. Shrinking keeps the flags that are Program, Load, Faults or Essential, and the Server flags that the
// user gave. It may remove any other.
const (
	// Server changes the system under test. Runs that differ in it cannot stand in for each other.
	Server Meaning = 1 << iota
	// Program says which program is tested. A reproducer that runs on another server loses it.
	Program
	// Load chooses the seed, the load or the faults. A memory may supply it, so it must name no program, file or host.
	Load
	// Faults chooses the faults of a run without steps.
	Faults
	// Essential says where the nodes run, or what counts as a violation.
	Essential
	// Checking says how a run is observed and checked, but not what counts as a violation.
	Checking
	// Output does not affect the test, so the recorded command leaves it out.
	Output
	// NotStored is decided by the one who runs a reproducer.
	NotStored
	// Path may name files.
	Path
	// OneFile names a file, and refuses a second one.
	OneFile
	// NeedsValue must not be empty, as from an unset variable: the run would pass after testing something else.
	NeedsValue
	// Repeatable may be given several times, or with its values joined by commas.
	Repeatable
	// Pairs takes name=value pairs, which [SplitPairs] separates.
	Pairs
)

// table has each flag once. Flags with the same meaning may share a row.
var table = map[string]Meaning{
	"target source":      Server | Program | Path,
	"program":            Server | Program | Path | NeedsValue | Repeatable,
	"image":              Server | Program | NeedsValue | Repeatable,
	"bug":                Server | Program | Repeatable,
	"server-config":      Server | Path | NeedsValue | Repeatable,
	"target-flag limits": Server | Pairs | Repeatable,
	"restore speed":      Server,
	"stock-timeouts":     Server,
	"attach hosts":       Server | Essential | Path | OneFile,

	"seed nodes sites sites-apart time-limit op-timeout":                 Load,
	"workload clients rate load roam canaries keys ops-per-key mix vary": Load,

	"latency":           Load | Server,
	"nemesis hold rest": Load | Faults,
	"ledger":            Faults | Path | OneFile,
	"schedule":          Faults | Path | OneFile | NeedsValue | Server, // reports keep each schedule's runs apart

	"accept":    Essential | Path | OneFile,
	"threshold": Essential | Repeatable,

	"fleet launch-timeout recover-timeout min-rate consistency-model known-bugs": Essential,

	"check-memory check-timeout engine no-tap": Checking,
	"expect fail-fast fail-fast-on profile":    NotStored,
	"dry-run format out quiet":                 Output | NotStored,
	"pinned-source run-dir suite-expects":      Output | NotStored,
	"detach lesson verbose":                    Output,
}

// Has reports whether a flag has any of the properties. A flag without a row is a part of the server, so that an
// omission cannot make two servers look the same.
func Has(name string, properties Meaning) bool {
	for row, meaning := range table {
		if slices.Contains(strings.Fields(row), name) {
			return meaning&properties != 0
		}
	}
	return Server&properties != 0
}

// IsOption reports whether a flag has no row. It is then the option of a target, a fleet or a workload.
func IsOption(name string) bool { return !slices.Contains(With(^Meaning(0)), name) }

// With returns the sorted names of the flags in the table that have any of the properties.
func With(properties Meaning) (names []string) {
	for row, meaning := range table {
		if meaning&properties != 0 {
			names = append(names, strings.Fields(row)...)
		}
	}
	slices.Sort(names)
	return names
}

// SplitPairs returns the pairs of a text as package pflag reads them: one pair is taken literally, and several are a
// line of CSV. It refuses a second line, which pflag would drop.
func SplitPairs(text string) ([]string, error) {
	if strings.Count(text, "=") <= 1 {
		return []string{text}, nil
	}
	lines := csv.NewReader(strings.NewReader(text))
	pairs, err := lines.Read()
	if _, next := lines.Read(); !errors.Is(next, io.EOF) {
		return nil, errors.New("separate the pairs by commas, not by line ends; put a pair of several lines in quotes")
	}
	if err != nil {
		return []string{text}, nil //nolint:nilerr // a reproducer takes it as one pair, and pflag refuses it
	}
	return pairs, nil
}

// JoinPairs is the inverse of [SplitPairs].
func JoinPairs(pairs []string) string {
	if joined := strings.Join(pairs, ","); strings.Count(joined, "=") <= 1 {
		return joined
	}
	var line strings.Builder
	_ = csv.NewWriter(&line).WriteAll([][]string{pairs}) // a builder cannot fail
	return strings.TrimSuffix(line.String(), "\n")
}
