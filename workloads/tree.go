package workloads

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// TreeStore is the client interface of the workload tree.
type TreeStore interface {
	// Tree sends a request about the keys below a root. A refusal is an answer, and not an error.
	Tree(ctx context.Context, root string, r kvtree.Request) (kvtree.Answer, error)
}

// trees is the workload tree. Small teams of clients send every kind of request to a tree of a few keys, and soon move
// on to a new tree. That bounds the concurrency and the indeterminate calls that the checker has to order.
type trees struct {
	// avoiding leaves out the trigger deleteAboveListing, unless a turn provokes it.
	avoiding bool
}

var _ interface {
	workload.Avoider
	workload.Finalizer
	workload.OperationLister
	target.CheckerSelector
} = (*trees)(nil)

func treeEntry() workload.Entry {
	return workload.Entry{
		About: "Consul's key-value API on small trees of keys: transactions, listings, sessions, blocking queries",
		New: func(*flag.FlagSet) func(uint64) (workload.Workload, error) {
			return func(uint64) (workload.Workload, error) { return &trees{}, nil }
		},
	}
}

const (
	treeTeam  = 6   // clients that share a tree
	treeCalls = 400 // calls of all clients after which the teams move on
	// treeFinals is how many of the first team's trees are read at the end.
	treeFinals = 32
	// treeSessions is how many of a tree's sessions the clients remember.
	treeSessions = 2
	// treeLockDelay, in milliseconds, is short enough to expire several times in the life of a tree.
	treeLockDelay = 150
	// noSession is a well-formed ID that no session has.
	noSession = "00000000-0000-4000-8000-000000000000"
)

// The names in a tree. "a" is both a key and the prefix of another one.
var (
	treeKeys     = []string{"a", "ab", "d/x", "d/y"}
	treePrefixes = []string{"", "", "a", "d/"}
)

func (*trees) Needs() []capability.Name { return []capability.Name{capability.KVTree} }

// Checkers implements [target.CheckerSelector].
func (*trees) Checkers() []string { return []string{"tree"} }

// Operations implements [workload.OperationLister].
func (*trees) Operations() []workload.Operation {
	return []workload.Operation{
		{F: kvtree.FRead, ReadOnly: true}, {F: kvtree.FWrite}, {F: kvtree.FTxn}, {F: kvtree.FSession},
		{F: kvtree.FWait, ReadOnly: true, Lasting: true},
	}
}

// deleteAboveListing is the trigger of a tree that has both a recursive delete and the listing of a longer prefix.
const deleteAboveListing = "delete-above-listing"

// Avoid implements [workload.Avoider].
func (w *trees) Avoid(trigger string) bool {
	w.avoiding = w.avoiding || trigger == deleteAboveListing
	return trigger == deleteAboveListing
}

// separateDeletesFromListings changes a request so that its tree lacks [deleteAboveListing]. Even trees are never
// deleted as a whole, and odd ones are only listed as a whole. A listing in a transaction has no index, and may stay.
func separateDeletesFromListings(r *rand.Rand, request kvtree.Request, generation int) {
	for i, op := range request.Ops {
		switch deletes, even := op.Verb == kvtree.DeleteTree, generation%2 == 0; {
		case deletes && even && op.Key == "":
			request.Ops[i].Key = anyOf(r, "a", "d/")
		case !deletes && !even && op.Verb.OnPrefix() && !request.Txn:
			request.Ops[i].Key = ""
		}
	}
}

func treeRoot(team, generation int) string { return fmt.Sprintf("t%d.%d/", team, generation) }

func (w *trees) Next(r *rand.Rand, t workload.Turn) workload.Call {
	g := treeGenerator{r: r, turn: t, root: treeRoot(t.Worker/treeTeam, t.Calls/treeCalls)}
	g.known = g.seen("")
	if t.Last != nil && kvtree.Root(t.Last.Call.Key) == g.root {
		if own := treeAnswer(t.Last.Answer.Value); own.Index > 0 || len(own.Entries) > 0 {
			g.known = own
		}
	}
	request := g.request()
	if w.avoiding && !t.Provokes(deleteAboveListing) {
		separateDeletesFromListings(r, request, t.Calls/treeCalls)
	}
	call := treeCall(g.root, request)
	if request.Ops[0].Verb == kvtree.CreateSession {
		call.Key += sessionSlot(r.IntN(treeSessions)) // where other clients find its ID
	}
	return call
}

// Final implements [workload.Finalizer].
func (*trees) Final(calls int) (last []workload.Call) {
	for _, generation := range finalSample(calls/treeCalls, treeFinals) {
		last = append(last, treeCall(treeRoot(0, generation), kvtree.Request{Ops: []kvtree.Op{{Verb: kvtree.GetTree}}}))
	}
	return last
}

func treeCall(root string, r kvtree.Request) workload.Call {
	call := workload.Call{F: kvtree.FWrite, Key: root + r.Ops[0].Key, Value: mustJSON(r), ReadOnly: !r.Writes()}
	switch verb := r.Ops[0].Verb; {
	case r.After > 0:
		call.F, call.Lasting, call.Timeout = kvtree.FWait, true, time.Duration(r.Patience)*time.Millisecond+waitMargin
	case call.ReadOnly:
		call.F = kvtree.FRead
	case r.Txn:
		call.F = kvtree.FTxn
	case verb == kvtree.CreateSession || verb == kvtree.DestroySession:
		call.F = kvtree.FSession
	}
	return call
}

func (*trees) Invoke(ctx context.Context, c target.Client, call workload.Call) (workload.Answer, error) {
	store, ok := c.(TreeStore)
	if !ok {
		return workload.Answer{}, fmt.Errorf("a %T has no trees of keys: %w", c, target.ErrNotApplied) // nothing was sent
	}
	var r kvtree.Request
	if err := json.Unmarshal(call.Value, &r); err != nil {
		return workload.Answer{}, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	a, err := store.Tree(ctx, kvtree.Root(call.Key), r)
	if err != nil {
		return workload.Answer{}, err
	}
	for i := range a.Entries {
		a.Entries[i].Value = bounded(a.Entries[i].Value)
	}
	value, err := json.Marshal(a)
	if err == nil && a.Refused() {
		err = target.Refusal{Reason: history.Conflict}
	}
	return workload.Answer{Value: value}, err
}

type treeGenerator struct {
	r    *rand.Rand
	turn workload.Turn
	root string
	// known is a recent answer. Conditions are taken from it, so that they often hold.
	known  kvtree.Answer
	values int
}

func sessionSlot(i int) string { return fmt.Sprint("session-", i) }

// treeAnswer decodes an answer, or returns an empty one.
func treeAnswer(value json.RawMessage) (a kvtree.Answer) {
	if json.Unmarshal(value, &a) != nil {
		return kvtree.Answer{}
	}
	return a
}

// seen returns the last answer that any client got for a key.
func (g *treeGenerator) seen(key string) kvtree.Answer {
	if g.turn.Seen == nil {
		return kvtree.Answer{}
	}
	value, _ := g.turn.Seen(g.root + key)
	return treeAnswer(value)
}

func anyOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func (g *treeGenerator) request() kvtree.Request {
	single := func(verbs ...kvtree.Verb) kvtree.Request {
		return kvtree.Request{Ops: []kvtree.Op{g.op(anyOf(g.r, verbs...))}}
	}
	last := g.turn.Last
	switch n := g.r.IntN(100); {
	case last != nil && last.Err != nil && last.Answer.Value == nil:
		// A client reads until the store answers again, so an outage leaves one indeterminate write per client.
		return single(kvtree.GetTree)
	case n < 26:
		return single(kvtree.Get, kvtree.GetTree, kvtree.GetTree, kvtree.Keys)
	case n < 32:
		r := single(kvtree.Get, kvtree.GetTree, kvtree.Keys)
		r.After, r.Patience = max(1, g.known.Index), anyOf[int64](g.r, 20, 50, 100, 200, 1500)
		return r
	case n < 54:
		return single(kvtree.Set, kvtree.CAS, kvtree.Lock, kvtree.Lock, kvtree.Unlock)
	case n < 61:
		return single(kvtree.Delete, kvtree.DeleteCAS, kvtree.DeleteTree)
	case n < 68:
		return single(kvtree.CreateSession, kvtree.CreateSession, kvtree.DestroySession)
	case n < 72 && len(g.known.Entries) > 0:
		// A store treats a write that changes nothing specially, and few other requests make one.
		e := anyOf(g.r, g.known.Entries...)
		op := kvtree.Op{Verb: kvtree.Set, Key: e.Key, Value: e.Value, Flags: e.Flags}
		return kvtree.Request{Txn: g.r.IntN(4) > 0, Ops: []kvtree.Op{op}}
	case n < 98:
		r := kvtree.Request{Txn: true}
		for range 1 + g.r.IntN(3) {
			r.Ops = append(r.Ops, g.op(anyOf(g.r, kvtree.TxnVerbs()...)))
		}
		return r
	}
	flawed := anyOf(g.r, treeFlaws...)
	r := single(flawed.verb)
	r.Txn, r.Flaw = flawed.txn, flawed.flaw
	return r
}

var treeFlaws = []struct {
	flaw kvtree.Flaw
	verb kvtree.Verb
	txn  bool
}{
	{kvtree.ConflictingOptions, kvtree.Set, false},
	{kvtree.ConflictingOptions, kvtree.DeleteTree, false},
	{kvtree.OversizedValue, kvtree.Set, false},
	{kvtree.TooManyOps, kvtree.Set, true},
	{kvtree.MissingKey, kvtree.Set, true},
	{kvtree.UnknownVerb, kvtree.Get, true},
	{kvtree.UnknownBehavior, kvtree.CreateSession, false},
}

func (g *treeGenerator) op(verb kvtree.Verb) kvtree.Op {
	entry := g.entry(verb)
	op := kvtree.Op{Verb: verb, Key: entry.Key}
	switch verb {
	case kvtree.CreateSession:
		return kvtree.Op{Verb: verb, Deletes: g.r.IntN(2) == 0, LockDelay: anyOf[int64](g.r, 0, treeLockDelay)}
	case kvtree.DestroySession:
		return kvtree.Op{Verb: verb, Session: g.session(entry.Session)}
	case kvtree.Keys:
		op.Separator = anyOf(g.r, "", "/", "/", "b")
	case kvtree.CAS, kvtree.DeleteCAS, kvtree.CheckIndex:
		op.Index = anyOf(g.r, entry.Modify, entry.Modify, entry.Modify, entry.Modify, entry.Create, 0, 1)
	case kvtree.Lock, kvtree.Unlock, kvtree.CheckSession:
		op.Session = g.session(entry.Session)
	}
	if verb.OnPrefix() {
		op.Key = anyOf(g.r, treePrefixes...)
	}
	if slices.Contains([]kvtree.Verb{kvtree.Set, kvtree.CAS, kvtree.Lock, kvtree.Unlock}, verb) {
		op.Value, op.Flags = entry.Value, entry.Flags // a write that may change nothing
		if g.r.IntN(8) > 0 {
			g.values++
			op.Value = fmt.Sprintf("%d.%d.%d", g.turn.Worker, g.turn.Seq, g.values)
			op.Flags = anyOf[uint64](g.r, 0, 0, 1, 42, math.MaxUint64)
		}
	}
	return op
}

// entry chooses a key, with its last known state. For verbs that need a lock holder, it prefers a locked key.
func (g *treeGenerator) entry(verb kvtree.Verb) kvtree.Entry {
	known := slices.Clone(g.known.Entries)
	if verb == kvtree.Unlock || verb == kvtree.CheckSession || verb == kvtree.DestroySession {
		known = slices.DeleteFunc(known, func(e kvtree.Entry) bool { return e.Session == "" })
	}
	if len(known) > 0 && g.r.IntN(3) > 0 {
		return anyOf(g.r, known...)
	}
	return kvtree.Entry{Key: anyOf(g.r, treeKeys...)}
}

// session chooses a session: mostly the holder of the key, or else a recent one, which may have ended.
func (g *treeGenerator) session(holder string) string {
	if holder != "" && g.r.IntN(4) > 0 {
		return holder
	}
	if id := g.seen(sessionSlot(g.r.IntN(treeSessions))).Session; id != "" {
		return id
	}
	return noSession
}
