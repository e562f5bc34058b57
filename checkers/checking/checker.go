package checking

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

// Checker checks one property of a history.
type Checker interface {
	Check(ctx context.Context, h *history.History) Result
}

// Options configure checkers. A checker that would exceed Time or Memory returns Unknown.
type Options struct {
	Time   time.Duration
	Memory uint64 // in bytes, not counting the history
	Engine Engine // the algorithm of the checker linear
	// Initial is the initial value of registers and counters, or the total of a bank, as JSON. Empty means null.
	Initial json.RawMessage
	// ConsistencyModel is the model that the checker cycles uses. It defaults to the model that the history records, or
	// else to [serial.StrictSerializable].
	ConsistencyModel serial.Model
	// Accepted are findings to tolerate in addition to those that the history lists. With FailOnKnownBugs, only
	// findings that a user has accepted are tolerated, and upstream bugs are not.
	Accepted        []history.KnownBug
	FailOnKnownBugs bool
	// FailOnBugs are the IDs of known bugs and accepted findings that are not tolerated.
	FailOnBugs []string
	// Thresholds are limits on liveness.Failovers, in addition to those that the history lists; see
	// liveness.CheckThreshold.
	Thresholds []string
	// CrossCheck makes the checker linear give every key of a valid history to Porcupine too; see [Result.Porcupine].
	CrossCheck bool
	// Live says that the run is in progress. A checker may then hold back a mild violation, which would end it.
	Live bool
	// Progress, if not nil, receives the progress of a checker. It may be called from any goroutine.
	Progress func(checker string, done, of int)
}

// DefaultOptions returns options that suffice for runs of several minutes.
func DefaultOptions() Options {
	return Options{Time: 2 * time.Minute, Memory: 4 << 30, Engine: AutoEngine}
}

// WithDefaults fills in the unset limits and engine from [DefaultOptions].
func (o Options) WithDefaults() Options {
	d := DefaultOptions()
	o.Time, o.Memory, o.Engine = cmp.Or(o.Time, d.Time), cmp.Or(o.Memory, d.Memory), cmp.Or(o.Engine, d.Engine)
	return o
}

// Entry is one checker of a registry. A checker has no optional interfaces: it declares its features here, and needs
// only About and New.
type Entry struct {
	About string
	// Members is the smallest cluster size for which the checker is useful, or 0 for any.
	Members int
	// Models are the names that may follow a colon, as in "linear:register".
	Models []string
	// Live is the part of an unfinished history that the checker can check during the run.
	Live LivePart
	// New returns the checker. model is empty, or one of Models.
	New func(o Options, model string) Checker
	// Facts describe the checker to reports. Without them, it judges clients and answers no question. Refine, if not
	// nil, adapts them to a model; see [Entry.FactsFor].
	Facts  Facts
	Refine func(f Facts, model string, consistency serial.Model) Facts
}

// LivePart selects a part of an unfinished history.
type LivePart uint8

// The parts of a growing history that a checker can judge. A violation in such a part is also a violation of the
// whole history.
const (
	// NotLive means that the checker needs the finished history.
	NotLive LivePart = iota
	// LiveCalls is a prefix of the calls on some keys.
	LiveCalls
	// LiveNotes is a prefix of the observations of the nodes.
	LiveNotes
	// LiveWhole is a prefix of the whole history.
	LiveWhole
)
