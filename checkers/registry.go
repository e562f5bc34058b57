package checkers

import (
	"context"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Entry is one checker of a registry.
type Entry struct {
	About string
	// Members is the smallest cluster size for which the checker is useful, or 0 for any.
	Members int
	// Models are the names that may follow a colon, as in "linear:register".
	Models []string
	// Live is the part of an unfinished history that the checker can check during the run.
	Live LivePart
	New  func(o Options, model string) Checker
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

// Registry maps names to checkers.
type Registry map[string]Entry

// Default returns the built-in checkers.
func Default() Registry {
	stores := &replays{}
	return Registry{
		"linear": {
			About:  "the operations on each key are linearizable; linear:register skips keys without register operations",
			Models: []string{modelRegister},
			Live:   LiveCalls,
			New:    func(o Options, model string) Checker { return linear{o, model} },
		},
		"sequential": {
			About: "the operations on all keys have one order that keeps the order of each client's calls at one node",
			New:   func(o Options, _ string) Checker { return sequential{o} },
		},
		"eventual": {
			About: "reads return only written values, members agree in the end, and no acknowledged write is lost",
			New:   func(o Options, _ string) Checker { return eventual{o} },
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
		"stored": {
			About: "on the members' disks, votes are durable and unique, terms never decrease, and logs match",
			Live:  LiveNotes,
			New:   func(o Options, _ string) Checker { return stored{o} },
		},
		"wire": {
			About: "the Raft messages between members follow the rules of elections, replication and durability", Members: 2,
			Live: LiveNotes,
			New:  func(o Options, _ string) Checker { return wire{o} },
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
			About: "an element that was added to a set appears exactly once in every later read; set:eventual allows " +
				"stale reads",
			Models: []string{modelEventual},
			Live:   LiveCalls,
			New:    func(o Options, model string) Checker { return set{o, model} },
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
		"upgrade": {
			About: "a rolling upgrade or downgrade reached every member, and the cluster adopted the version",
			New:   func(Options, string) Checker { return upgrade{} },
		},
		"restore": {
			About: "a cluster that is restored from a snapshot has every write that was acknowledged before it",
			New:   func(o Options, _ string) Checker { return restore{o} },
		},
		"recovery": {
			About: "the healed cluster serves again in time, including writes and locks; also measures availability",
			New:   func(o Options, _ string) Checker { return recovery{o} },
		},
		"progress": {
			About: "the run tested enough: sufficient load, every fault took effect, and the final reads succeeded",
			New:   func(o Options, _ string) Checker { return progress{o} },
		},
		"stats": {
			About: "every kind of operation succeeded at least once, also during faults; reports counts and latencies",
			New:   func(Options, string) Checker { return stats{} },
		},
	}
}

// Names returns the names of all checkers, sorted.
func (all Registry) Names() []string { return slices.Sorted(maps.Keys(all)) }

// Find looks up a name of the form "checker" or "checker:model".
func (all Registry) Find(name string) (e Entry, model string, err error) {
	name, model, chosen := strings.Cut(name, ":")
	e, ok := all[name]
	switch {
	case !ok:
		return e, "", fmt.Errorf("unknown checker %q; choose from %s", name, strings.Join(all.Names(), ", "))
	case chosen && !slices.Contains(e.Models, model):
		return e, "", fmt.Errorf("checker %s has no model %q; choose from %s", name, model, strings.Join(e.Models, ", "))
	}
	return e, model, nil
}

// Always returns the names of the checkers that apply to every run.
func Always() []string { return []string{"log", "recovery", "progress", "stats"} }

// Names of the results that Run adds to those of the requested checkers.
const (
	// ofHistory reports a malformed history.
	ofHistory = "history"
	// ofBug reports whether a planted bug was found.
	ofBug = "planted"
	// ofLive reports a violation that was found during the run, but not in the finished history.
	ofLive = "live"
	// ofThresholds reports whether the thresholds hold.
	ofThresholds = "threshold"
)

// Run checks a history with the named checkers, in order. Unset options are taken from [Defaults]. Run adds a result of
// its own in four cases: a part of the history cannot be read, the whole history does not confirm a violation that was
// found during the run, there are thresholds, or the run has a planted bug.
func (all Registry) Run(ctx context.Context, h *history.History, names []string, o Options) ([]Result, error) {
	o = o.orDefaults()
	var results []Result
	if err := h.Notes().Err(); err != nil {
		results = []Result{{Checker: ofHistory, Verdict: Unknown, Why: fmt.Sprintf("the history is malformed: %v", err)}}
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
	if texts := thresholdsOf(h, o.Thresholds); len(texts) > 0 {
		results = append(results, o.judge(ctx, ofThresholds, thresholds(texts), h))
	}
	if t, ok := h.Test(); ok && t.Bug != "" {
		results = append(results, planted(t, results))
	}
	return results, nil
}

// partsFor returns the histories that a checker gets: the view of each workload that lists it, or else the whole.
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

// unconfirmed returns a result if a checker found a violation during the run, but finds none in the whole history. That
// indicates a bug in sunder.
func unconfirmed(findings []history.Finding, results []Result) (Result, bool) {
	for _, f := range findings {
		own := slices.DeleteFunc(slices.Clone(results), func(r Result) bool { return r.Checker != f.Checker })
		if Worst(own) == Valid && !slices.ContainsFunc(own, func(r Result) bool { return len(r.Tolerated) > 0 }) {
			return Result{Checker: ofLive, Verdict: Unknown, Why: fmt.Sprintf("during the run, %s found a violation (%s), but "+
				"it finds none in the whole history: this is a bug in sunder; please report it "+
				"with this history", f.Checker, quoted(f.Why))}, true
		}
	}
	return Result{}, false
}

// guard runs one checker, and turns a panic into Unknown.
func guard(ctx context.Context, name string, c Checker, h *history.History) (r Result) {
	start := time.Now()
	defer func() {
		if p := recover(); p != nil {
			r = unknownf("the checker crashed: %v", p)
			r.Attach = attach(KindText, string(debug.Stack()))
		}
		r.Checker, r.Took = name, time.Since(start)
	}()
	if err := ctx.Err(); err != nil {
		return unknownf("not checked: %v", err)
	}
	return settled(c.Check(ctx, h))
}
