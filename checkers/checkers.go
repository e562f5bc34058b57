// Package checkers judges histories. A checker is a pure function from a history to a result; it
// knows no cluster, so any history of any age can be judged again.
//
// There is one file for each property and one line for it in [Default].
package checkers

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/sunder-dev/sunder/checkers/register"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// Verdict is what a checker, or all of them, say. The zero verdict is Unknown, which never passes.
type Verdict uint8

// The verdicts. Worst wins: Invalid over Unknown over Valid.
const (
	Unknown Verdict = iota
	Valid
	Invalid
)

// String returns the verdict in lower case.
func (v Verdict) String() string {
	switch v {
	case Valid:
		return "valid"
	case Invalid:
		return "invalid"
	default:
		return "unknown"
	}
}

// MarshalText implements [encoding.TextMarshaler].
func (v Verdict) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler]. What it does not know is an error.
func (v *Verdict) UnmarshalText(text []byte) error {
	for _, known := range []Verdict{Unknown, Valid, Invalid} {
		if known.String() == string(text) {
			*v = known
			return nil
		}
	}
	return fmt.Errorf("%q is no verdict", text)
}

// Worst returns the worst of the results' verdicts; of nothing, it is Unknown.
func Worst(results []Result) Verdict {
	worst := Unknown
	for i, r := range results {
		if i == 0 || r.Verdict == Invalid || (r.Verdict == Unknown && worst == Valid) {
			worst = r.Verdict
		}
		if worst == Invalid {
			break
		}
	}
	return worst
}

// Result is what one checker found.
type Result struct {
	Checker string `json:"checker"`
	// Workload names the workload whose calls were judged, in a run that has several.
	Workload string  `json:"workload,omitempty"`
	Verdict  Verdict `json:"verdict"`
	// Why is one sentence that says what was found, or why nothing could be.
	Why string `json:"why"`
	// Ops are the indices of the events that the finding rests on.
	Ops []int `json:"ops,omitempty"`
	// Findings are the violations as data, if the verdict is [Invalid]. Read them with [Result.Violations], which also
	// handles results that have none.
	Findings []Finding     `json:"findings,omitempty"`
	Attach   []Attachment  `json:"attach,omitempty"`
	Took     time.Duration `json:"took_ns"`
	// Tolerated are violations that do not count for the verdict, because they are of known bugs.
	Tolerated []Finding `json:"tolerated,omitempty"`

	// parts are the distinct violations of a checker that continues after the first, and rest is its result without
	// them; see [combined].
	parts []violation
	rest  *Result
}

// Name names the checker and, in a run with several workloads, the workload: "linear (register)".
func (r Result) Name() string {
	if r.Workload == "" || r.Workload == r.Checker {
		return r.Checker
	}
	return r.Checker + " (" + r.Workload + ")"
}

// Attachment is evidence of a kind that a report knows how to draw.
type Attachment struct {
	Kind string          `json:"kind"`
	Data json.RawMessage `json:"data"`
}

// KindText attaches words: a string.
const KindText = "text"

// attach makes an attachment of anything that marshals.
func attach(kind string, data any) []Attachment {
	b, err := json.Marshal(data)
	if err != nil {
		return nil // the verdict stands without its picture
	}
	return []Attachment{{kind, b}}
}

// Checker judges one property.
type Checker interface {
	Check(ctx context.Context, h *history.History) Result
}

// Options say how to check. A checker that would exceed Time or Memory returns Unknown.
type Options struct {
	Time   time.Duration
	Memory uint64          // bytes that a search may hold beside the history
	Engine register.Engine // how linear decides
	// Initial is what registers hold before anything is written, as JSON; empty is null.
	Initial json.RawMessage
	// ConsistencyModel is the model that cycles checks. Empty is the model that the history records, or else
	// [serial.StrictSerializable].
	ConsistencyModel serial.Model
	// Accepted are findings to tolerate, beside those that the history lists. FailOnKnownBugs tolerates only findings
	// that a user has accepted, and no upstream bugs.
	Accepted        []history.KnownBug
	FailOnKnownBugs bool
	// Progress, if there is one, is told how far a checker is, by whatever goroutine.
	Progress func(checker string, done, of int)
}

// Defaults are enough for runs of some minutes.
func Defaults() Options {
	return Options{Time: 2 * time.Minute, Memory: 4 << 30, Engine: register.Auto}
}

// orDefaults sets what is left out.
func (o Options) orDefaults() Options {
	d := Defaults()
	o.Time, o.Memory, o.Engine = cmp.Or(o.Time, d.Time), cmp.Or(o.Memory, d.Memory), cmp.Or(o.Engine, d.Engine)
	return o
}

func (o Options) progress(checker string, done, of int) {
	if o.Progress != nil {
		o.Progress(checker, done, of)
	}
}

// Entry is one checker of a registry.
type Entry struct {
	About string
	// Members is how many members a cluster must have for the checker to be of use; 0 if that does not matter.
	Members int
	// Models are what may be named after a colon, as in "linear:register"; nil if there is no choice.
	Models []string
	// Live is the part of a growing history that the checker can judge while a run is under way: a violation in that
	// part is also a violation of the whole history.
	Live LivePart
	New  func(o Options, model string) Checker
}

// LivePart is a part of a history that grows.
type LivePart uint8

// The parts of a growing history that a checker can judge. A violation in such a part is also a violation of the
// whole history.
const (
	// NotLive: there is none.
	NotLive LivePart = iota
	// LiveCalls: the calls on some keys, until some moment.
	LiveCalls
	// LiveNotes: what was observed of the nodes, until some moment.
	LiveNotes
	// LiveWhole: all that happened, until some moment.
	LiveWhole
)

// Registry are checkers by name.
type Registry map[string]Entry

// Default returns the checkers of sunder.
func Default() Registry {
	stores := &replays{}
	return Registry{
		"linear": {
			About:  "the operations on each key are linearizable; linear:register skips keys without register operations",
			Models: []string{modelRegister},
			Live:   LiveCalls,
			New:    func(o Options, model string) Checker { return linear{o, model} },
		},
		"leader": {
			About:  "each term has at most one leader; leader:single checks that at most one node leads at any time",
			Models: []string{modelSingle},
			Live:   LiveNotes,
			New: func(o Options, model string) Checker {
				if model == modelSingle {
					return single{o}
				}
				return leader{o}
			},
		},
		"state": {
			About: "nodes that applied the same log index are in the same state", Members: 2,
			Live: LiveNotes,
			New:  func(o Options, _ string) Checker { return state{o} },
		},
		"wakeup": {
			About: "clients that wait for a key to change are notified, as long as no fault is active",
			New:   func(o Options, _ string) Checker { return wakeup{o} },
		},
		"mutex": {
			About: "no two clients hold the same lock or leadership at once, as seen by the clients and the resource",
			Live:  LiveWhole,
			New:   func(o Options, _ string) Checker { return mutex{o} },
		},
		"fencing": {
			About: "fencing tokens increase with each holder, and the resource never accepts an old token after a newer one",
			Live:  LiveWhole,
			New:   func(o Options, _ string) Checker { return fencing{o} },
		},
		"lease": {
			About: "a leased key exists until its lease expires, and disappears within a bounded time after that",
			Live:  LiveWhole,
			New:   func(o Options, _ string) Checker { return lease{o} },
		},
		"kv": {
			About: "all responses of a store with revisions match one order of changes that respects real time",
			Live:  LiveWhole,
			New:   func(o Options, _ string) Checker { return revisions{o, stores} },
		},
		"watch": {
			About: "a watch receives every change from its start revision on, exactly once and in order",
			Live:  LiveWhole,
			New:   func(o Options, _ string) Checker { return watches{o, stores} },
		},
		"tree": {
			About: "all responses of Consul's key-value API, including refusals and indices, are linearizable per tree of keys",
			New:   func(o Options, _ string) Checker { return tree{o} },
		},
		"set": {
			About: "an element that was added to a set appears exactly once in every later read",
			Live:  LiveCalls,
			New:   func(o Options, _ string) Checker { return set{o} },
		},
		"session": {
			About: "stale reads by one client at one node are monotonic; also measures their staleness",
			New:   func(o Options, _ string) Checker { return session{o} },
		},
		"monotonic": {
			About: "a node's term never decreases, unless its disk was lost",
			New:   func(o Options, _ string) Checker { return monotonic{o} },
		},
		"log": {
			About: "no node logs a panic, data corruption or a data race",
			Live:  LiveNotes,
			New:   func(Options, string) Checker { return logs{} },
		},
		"cycles": {
			About: "transactions on lists or registers are strictly serializable, or satisfy --consistency-model",
			Live:  LiveWhole,
			New:   func(o Options, _ string) Checker { return cycles{o} },
		},
		"recovery": {
			About: "the healed cluster serves again in time, including writes and locks; also measures availability",
			New:   func(Options, string) Checker { return recovery{} },
		},
		"progress": {
			About: "the run tested enough: sufficient load, every fault took effect, and the final reads succeeded",
			New:   func(Options, string) Checker { return progress{} },
		},
		"stats": {
			About: "every kind of operation succeeded at least once, also during faults; reports counts and latencies",
			New:   func(Options, string) Checker { return stats{} },
		},
	}
}

// Names returns the names of all checkers, sorted.
func (all Registry) Names() []string { return slices.Sorted(maps.Keys(all)) }

// Find returns a checker by its name, with its model after a colon if one is chosen.
func (all Registry) Find(name string) (e Entry, model string, err error) {
	name, model, chosen := strings.Cut(name, ":")
	e, ok := all[name]
	switch {
	case !ok:
		return e, "", fmt.Errorf("unknown checker %q; known are %s", name, strings.Join(all.Names(), ", "))
	case chosen && !slices.Contains(e.Models, model):
		return e, "", fmt.Errorf("checker %s has no model %q; known are %s", name, model, strings.Join(e.Models, ", "))
	}
	return e, model, nil
}

// Always are the checkers that judge every run.
func Always() []string { return []string{"log", "recovery", "progress", "stats"} }

// What Run adds to the results of the checkers that are asked for.
const (
	// ofHistory says that something in the history cannot be read.
	ofHistory = "history"
	// ofBug says whether a planted bug was found.
	ofBug = "planted"
	// ofLive says that what was found while the run was under way is not found in the whole.
	ofLive = "live"
)

// Run judges a history with the named checkers, in order. Options that are left out are taken from [Defaults]. Run
// adds results of its own: if a part of the history cannot be read, if the whole history does not confirm a violation
// that was found during the run, and for a planted bug.
func (all Registry) Run(ctx context.Context, h *history.History, names []string, o Options) ([]Result, error) {
	o = o.orDefaults()
	var results []Result
	if err := h.Notes().Err(); err != nil {
		results = append(
			results,
			Result{Checker: ofHistory, Verdict: Unknown, Why: fmt.Sprintf("it cannot be read as a whole: %v", err)},
		)
	}
	views := h.ByWorkload()
	for _, name := range names {
		entry, model, err := all.Find(name)
		if err != nil {
			return nil, err
		}
		for _, part := range partsFor(name, h, views) {
			r := o.judge(ctx, name, entry.New(o, model), part)
			if part != h {
				r.Workload = part.Notes().Test.Workload
			}
			results = append(results, r)
		}
	}
	if r, ok := unconfirmed(h.Notes().Findings, results); ok && !h.IsView() {
		results = append(results, r)
	}
	if t, ok := h.Test(); ok && t.Bug != "" {
		results = append(results, planted(t, results))
	}
	return results, nil
}

// partsFor returns what a checker judges: the view of each workload that lists it, or else the whole history.
func partsFor(checker string, h *history.History, views []*history.History) (parts []*history.History) {
	if t, _ := h.Test(); len(views) > 1 {
		for i, w := range t.Workloads {
			if slices.Contains(w.Checkers, checker) {
				parts = append(parts, views[i])
			}
		}
	}
	if parts == nil {
		return []*history.History{h}
	}
	return parts
}

// unconfirmed returns a result if a checker found a violation during the run, but finds none in the whole history.
// That is a mistake of sunder.
func unconfirmed(findings []history.Finding, results []Result) (Result, bool) {
	for _, f := range findings {
		own := slices.DeleteFunc(slices.Clone(results), func(r Result) bool { return r.Checker != f.Checker })
		if Worst(own) == Valid && !slices.ContainsFunc(own, func(r Result) bool { return len(r.Tolerated) > 0 }) {
			return Result{Checker: ofLive, Verdict: Unknown, Why: fmt.Sprintf("while the run was under way, %s found a "+
				"violation (%s), and of the whole history it finds none: that is a mistake of sunder; please report it with "+
				"this history", f.Checker, quoted(f.Why))}, true
		}
	}
	return Result{}, false
}

// guard runs one checker; a checker that crashes has found nothing out.
func guard(ctx context.Context, name string, c Checker, h *history.History) (r Result) {
	start := time.Now()
	defer func() {
		if p := recover(); p != nil {
			r = Result{
				Verdict: Unknown,
				Why:     fmt.Sprintf("the checker crashed: %v", p),
				Attach:  attach(KindText, string(debug.Stack())),
			}
		}
		r.Checker, r.Took = name, time.Since(start)
	}()
	if err := ctx.Err(); err != nil {
		return Result{Verdict: Unknown, Why: fmt.Sprintf("not checked: %v", err)}
	}
	return c.Check(ctx, h)
}

// maxText bounds what is said of one value: a target may answer anything.
const maxText = 200

// quoted prepares a string from outside sunder for a sentence. It clips the string. If the string contains something
// that a terminal or a CI system might interpret, or if it is unclear where it ends, it is put in quotes and escaped.
func quoted(s string) string {
	s = foreign.Clip(s, maxText)
	if s == "" || strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) ||
		strings.Contains(s, "::") || strings.TrimSpace(s) != s {
		return strconv.QuoteToGraphic(s)
	}
	return s
}

// caveated adds to a violation what the target documents about its guarantees, for example that reads may be stale.
func caveated(h *history.History, r Result) Result {
	if t, ok := h.Test(); ok && t.Caveat != "" && r.Verdict == Invalid {
		r.Why += "; " + foreign.Clip(t.Caveat, maxText)
	}
	return r
}

// printable prepares a sentence that contains text from a target.
func printable(s string) string { return foreign.Printable(s, 4*maxText) }

// seconds writes a time of the history for people.
func seconds(t time.Duration) string {
	if t == history.Never {
		return "never"
	}
	return fmt.Sprintf("%.3f s", t.Seconds())
}

// Decode reads what a checker attached.
func Decode[T any](data json.RawMessage) (T, error) {
	var v T
	err := json.Unmarshal(data, &v)
	return v, err
}
