//go:build integration

package planting

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// planters has the kinds of violations, by checker.
var planters = map[string]map[string]planter{
	"linear":     {"phantom": phantomRead, "stale read": staleRead, "lost write": lostWrite},
	"sequential": {"phantom": phantomRead, "stale read": staleInSession},
	"eventual":   {"phantom": phantomRead, "lost write": lostWrite},
	"session":    {"stale read": olderRevision},
	"set":        {"phantom": phantomElement, "lost write": lostElement},
	"cycles":     {"phantom": phantomInTransaction, "lost write": lostAppend},
	"kv": {
		"phantom": phantomInRange, "lost write": lostKey, "stale read": staleRange,
		"stale comparison": staleNoOp("txn"), "stale deletion": staleNoOp("delete"),
		"early expiry": missingLease("revoke"), "wrong refusal": missingLease("keepalive"),
	},
	"watch":         {"phantom": phantomEvent, "dropped event": droppedEvent},
	"tree":          {"phantom": phantomEntry, "stale read": staleEntry},
	"lease":         {"phantom": phantomRead, "early expiry": earlyExpiry, "wrong refusal": wrongRefusal},
	"wakeup":        {"phantom": phantomWakeup, "dropped event": droppedWakeup},
	"fencing":       {"second holder": secondHolder},
	"mutex":         {"second holder": secondHolder},
	"leader":        {"second leader": secondClaim},
	"leader:single": {"second leader": secondLeaderAtOnce},
	"wire":          {"second leader": secondSender, "second vote": secondVote},
	"stored":        {"lost vote": lostVotes, "lost term": lowerStoredTerm},
	"monotonic":     {"lost term": lowerTerm},
	"state":         {"phantom": otherHash},
	"log":           {"panic": loggedPanic, "runtime error": runtimeError, "unrelated panic": unrelatedPanic},
}

// phantom is a value that no workload writes.
const phantom = 987654321987

func decode[T any](text json.RawMessage) (value T) {
	if err := json.Unmarshal(text, &value); err != nil {
		panic(err)
	}
	return value
}

func with[T any](e history.Event, value T) history.Event {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	e.Value = text
	return e
}

func replacing(events ...history.Event) *violation { return &violation{replaced: events} }

func done(op history.Op, f string) bool { return op.Call.F == f && op.Return.Kind == history.OK }

// choose returns a random call, and whether it is a successful call of an operation.
func (s *site) choose(r *rand.Rand, f string) (history.Op, bool) {
	op := pick(r, s.ops)
	return op, done(op, f)
}

// before returns the last successful call on the same key that ended before op began, and that matches.
func (s *site) before(op history.Op, matches func(history.Op) bool) (history.Op, bool) {
	for _, earlier := range slices.Backward(s.ops) {
		if earlier.Return.At < op.Call.At && earlier.Return.Kind == history.OK && earlier.Call.Key == op.Call.Key && matches(earlier) {
			return earlier, true
		}
	}
	return history.Op{}, false
}

// twin returns the same call by a new client of the same workload.
func (s *site) twin(op history.Op) history.Op {
	slots := 0
	for _, w := range s.notes.Test.Workloads {
		slots += w.Slots
	}
	op.Call.Process += 1_000_000 * max(1, slots)
	op.Return.Process = op.Call.Process
	return op
}

func isWrite(op history.Op) bool { return op.Call.F == "write" }

// returning makes a read return what a write wrote, or nothing if that is the zero Op.
func returning(read, write history.Op) history.Event {
	read.Return.Stamp.Version = write.Return.Stamp.Version
	return with(read.Return, write.Call.Value)
}

func phantomRead(r *rand.Rand, s *site) *violation {
	if read, ok := s.choose(r, "read"); ok {
		return replacing(with(read.Return, phantom))
	}
	return nil
}

func staleRead(r *rand.Rand, s *site) *violation {
	read, ok := s.choose(r, "read")
	newer, written := s.before(read, isWrite)
	if !ok || !written {
		return nil
	}
	older, _ := s.before(newer, isWrite)
	return replacing(returning(read, older))
}

// lostWrite rolls a key back to the previous write at the same node, from its last write on.
func lostWrite(r *rand.Rand, s *site) *violation {
	final, _ := s.notes.Phase(history.PhaseFinal)
	read, ok := s.choose(r, "read")
	lost, written := s.before(read, isWrite)
	if !ok || !written || read.Call.At < final.From {
		return nil
	}
	older, _ := s.before(lost, func(op history.Op) bool { return isWrite(op) && op.Call.Node == lost.Call.Node })
	v := &violation{}
	for _, op := range s.ops {
		if done(op, "read") && op.Call.Key == lost.Call.Key && op.Call.At > lost.Return.At {
			v.replaced = append(v.replaced, returning(op, older))
		}
	}
	return v
}

func sameSession(a, b history.Op) bool {
	return a.Call.Process == b.Call.Process && a.Call.Node == b.Call.Node
}

func staleInSession(r *rand.Rand, s *site) *violation {
	read, ok := s.choose(r, "read")
	own := func(op history.Op) bool { return isWrite(op) && sameSession(op, read) }
	newer, written := s.before(read, own)
	if !ok || !written {
		return nil
	}
	older, _ := s.before(newer, own)
	v := replacing(returning(read, older))
	v.exempt, v.node, v.from, v.to = []*excuse.Rule{excuse.Restart}, read.Call.Node, newer.Call.At, read.Return.At
	return v
}

func olderRevision(r *rand.Rand, s *site) *violation {
	read, ok := s.choose(r, "read")
	var last history.Op
	for _, op := range s.ops {
		if op.Return.Kind == history.OK && op.Call.Index < read.Call.Index && sameSession(op, read) {
			last = op
		}
	}
	if !ok || last.Return.Stamp.Revision < 2 {
		return nil
	}
	read.Return.Stamp.Revision = last.Return.Stamp.Revision - 1
	v := replacing(read.Return)
	v.exempt, v.node, v.from, v.to = []*excuse.Rule{excuse.Restart, excuse.Rejoin}, read.Call.Node, last.Call.At, read.Return.At
	return v
}

func phantomElement(r *rand.Rand, s *site) *violation {
	if read, ok := s.choose(r, "read"); ok {
		return replacing(with(read.Return, append(decode[[]int](read.Return.Value), phantom)))
	}
	return nil
}

func lostElement(r *rand.Rand, s *site) *violation {
	read, ok := s.choose(r, "read")
	add, added := s.before(read, func(op history.Op) bool { return op.Call.F == "add" })
	if !ok || !added {
		return nil
	}
	return replacing(with(read.Return, slices.DeleteFunc(decode[[]int](read.Return.Value), func(e int) bool {
		return e == decode[int](add.Call.Value)
	})))
}

// inRead changes the result of a random read in a transaction, unless change returns nil.
func inRead(r *rand.Rand, s *site, change func(txn history.Op, read []byte) []byte) *violation {
	txn, ok := s.choose(r, "txn")
	if !ok {
		return nil
	}
	steps := decode[[][]json.RawMessage](txn.Return.Value)
	step := pick(r, steps)
	if string(step[0]) != `"r"` || string(step[2]) == "null" {
		return nil
	}
	step[2] = change(txn, step[2])
	if step[2] == nil {
		return nil
	}
	return replacing(with(txn.Return, steps))
}

func phantomInTransaction(r *rand.Rand, s *site) *violation {
	return inRead(r, s, func(txn history.Op, read []byte) []byte {
		if read[0] == '[' {
			return with(txn.Return, append(decode[[]int](read), phantom)).Value
		}
		return with(txn.Return, phantom).Value
	})
}

// lostAppend removes the first element of a list, which another transaction has seen in that place.
func lostAppend(r *rand.Rand, s *site) *violation {
	return inRead(r, s, func(txn history.Op, read []byte) []byte {
		first, rest, several := bytes.Cut(read, []byte(","))
		if !several || !slices.ContainsFunc(s.ops, func(op history.Op) bool {
			return op.Call.Index != txn.Call.Index && bytes.Contains(op.Return.Value, read[:len(first)+1])
		}) {
			return nil
		}
		return slices.Concat([]byte("["), rest)
	})
}

// inRange changes a random key in the answer to a range, if change returns true.
func inRange(r *rand.Rand, s *site, change func(op *history.Op, q *mvcc.Range, answer *mvcc.Result, key int) bool) *violation {
	op, ok := s.choose(r, "range")
	if !ok {
		return nil
	}
	answer := decode[mvcc.Result](op.Return.Value)
	if len(answer.KVs) == 0 || !change(&op, decode[mvcc.Op](op.Call.Value).Range, &answer, r.IntN(len(answer.KVs))) {
		return nil
	}
	return replacing(with(op.Return, answer))
}

func phantomInRange(r *rand.Rand, s *site) *violation {
	return inRange(r, s, func(_ *history.Op, _ *mvcc.Range, answer *mvcc.Result, key int) bool {
		answer.KVs[key].Value = "phantom"
		return true
	})
}

// lostKey hides a key that a later read still finds unchanged, so that no indeterminate delete explains it.
func lostKey(r *rand.Rand, s *site) *violation {
	return inRange(r, s, func(op *history.Op, _ *mvcc.Range, answer *mvcc.Result, key int) bool {
		text := with(op.Return, answer.KVs[key:key+1]).Value
		answer.KVs, answer.Count = slices.Delete(answer.KVs, key, key+1), answer.Count-1
		return slices.ContainsFunc(s.ops, func(later history.Op) bool {
			if !done(later, "range") || later.Return.Stamp.Revision <= op.Return.Stamp.Revision ||
				!bytes.Contains(later.Return.Value, text[1:len(text)-1]) {
				return false
			}
			q := decode[mvcc.Op](later.Call.Value).Range // nil for a transaction that only reads
			return q != nil && q.Revision <= 0
		})
	})
}

func staleRange(r *rand.Rand, s *site) *violation {
	return inRange(r, s, func(op *history.Op, q *mvcc.Range, _ *mvcc.Result, _ int) bool {
		put, ok := s.before(*op, func(op history.Op) bool { return op.Call.F == "put" })
		op.Return.Stamp.Revision = put.Return.Stamp.Revision - 1
		return ok && !q.Serializable
	})
}

// staleNoOp returns a planter that repeats a failed comparison, or the deletion of a missing key, after a later put. It
// gets its former answer.
func staleNoOp(f string) planter {
	return func(r *rand.Rand, s *site) *violation {
		put, ok := s.choose(r, "put")
		if !ok {
			return nil
		}
		var older history.Op
		for _, op := range s.ops {
			if !done(op, f) || op.Return.At >= put.Call.At || put.Call.At-op.Return.At > time.Second {
				continue
			}
			request, answer := decode[mvcc.Op](op.Call.Value), decode[mvcc.Result](op.Return.Value)
			writes := func(op mvcc.Op) bool { return !op.ReadOnly() }
			failed := f == "txn" && writes(request) && !answer.Succeeded && !slices.ContainsFunc(request.Txn.Else, writes)
			if failed || f == "delete" && answer.Count == 0 {
				older = op
			}
		}
		if older.Call.F == "" {
			return nil
		}
		older = s.twin(older)
		older.Call.At, older.Return.At = put.Return.At+1, put.Return.At+2
		return &violation{added: []history.Event{older.Call, older.Return}}
	}
}

// missingLease returns a planter that refuses a revocation or a keep-alive of a lease, within the TTL of its grant and
// before any other revocation.
func missingLease(f string) planter {
	leaseOf := func(op history.Op) int64 {
		request := decode[mvcc.Op](op.Call.Value)
		return cmp.Or(request.Grant, request.Revoke, request.KeepAlive).ID
	}
	return func(r *rand.Rand, s *site) *violation {
		call, ok := s.choose(r, f)
		if !ok {
			return nil
		}
		id := leaseOf(call)
		grant, ok := s.before(call, func(op history.Op) bool { return op.Call.F == "grant" && leaseOf(op) == id })
		if !ok {
			return nil
		}
		ttl := s.notes.Test.Real(time.Duration(min(decode[mvcc.Result](grant.Return.Value).TTL, 3600)) * time.Second)
		mayRevoke := func(op history.Op) bool {
			return op.Call.F == "revoke" && op.Call.Index != call.Call.Index && op.Call.At < call.Return.At &&
				(op.Return.Kind == history.Info || op.Return.At > grant.Call.At) && leaseOf(op) == id
		}
		if call.Return.At >= grant.Call.At+ttl || slices.ContainsFunc(s.ops, mayRevoke) {
			return nil
		}
		v := replacing(refused(call, history.NoLease))
		if f == "keepalive" {
			v.exempt, v.node, v.from, v.to = []*excuse.Rule{excuse.Handover}, call.Call.Node, call.Call.At, call.Return.At
		}
		return v
	}
}

// wrongRefusal refuses a keep-alive of a lease that was granted before it, and that a later read finds.
func wrongRefusal(r *rand.Rand, s *site) *violation {
	renewal, ok := s.choose(r, "keepalive")
	ofLease := func(e history.Event) bool { return bytes.Equal(e.Value, renewal.Call.Value) }
	_, granted := s.before(renewal, func(op history.Op) bool { return op.Call.F == "grant" && ofLease(op.Call) })
	findsLater := func(op history.Op) bool {
		return done(op, "read") && op.Call.At > renewal.Return.At && ofLease(op.Return)
	}
	if !ok || !granted || !slices.ContainsFunc(s.ops, findsLater) {
		return nil
	}
	return replacing(refused(renewal, history.Gone))
}

func refused(op history.Op, reason string) history.Event {
	e := op.Return
	e.Kind, e.Err, e.Value, e.Stamp = history.Fail, reason, nil, history.Stamp{}
	return e
}

// inWatch changes a random event of a watch, other than those of its first and last message, if change returns true.
func inWatch(r *rand.Rand, s *site, change func(b *mvcc.Batch, event int) bool) *violation {
	op, ok := s.choose(r, "watch")
	if !ok {
		return nil
	}
	answer := decode[mvcc.Result](op.Return.Value)
	if answer.Watched == nil || len(answer.Watched.Batches) < 3 {
		return nil
	}
	i := 1 + r.IntN(len(answer.Watched.Batches)-2)
	b := &answer.Watched.Batches[i]
	at := op.Call.At + b.After
	if len(b.Events) == 0 || !change(b, r.IntN(len(b.Events))) {
		return nil
	}
	if len(b.Events) == 0 {
		answer.Watched.Batches = slices.Delete(answer.Watched.Batches, i, i+1)
	}
	v := replacing(with(op.Return, answer))
	v.at = at
	return v
}

func phantomEvent(r *rand.Rand, s *site) *violation {
	return inWatch(r, s, func(b *mvcc.Batch, event int) bool {
		b.Events[event].Value = "phantom"
		return !b.Events[event].Deleted
	})
}

// droppedEvent drops an event of an acknowledged change. Of another change, the event may be the only evidence.
func droppedEvent(r *rand.Rand, s *site) *violation {
	return inWatch(r, s, func(b *mvcc.Batch, event int) bool {
		revision := uint64(b.Events[event].Mod)
		b.Events = slices.Delete(b.Events, event, event+1)
		return slices.ContainsFunc(s.ops, func(op history.Op) bool {
			return op.Return.Stamp.Revision == revision && decode[mvcc.Op](op.Call.Value).Changes(decode[mvcc.Result](op.Return.Value))
		})
	})
}

func phantomEntry(r *rand.Rand, s *site) *violation {
	op, ok := s.choose(r, kvtree.FRead)
	if !ok {
		return nil
	}
	answer := decode[kvtree.Answer](op.Return.Value)
	if len(answer.Entries) == 0 {
		return nil
	}
	answer.Entries[r.IntN(len(answer.Entries))].Value = "phantom"
	return replacing(with(op.Return, answer))
}

// staleEntry repeats a read after the same key has been seen with a newer index.
func staleEntry(r *rand.Rand, s *site) *violation {
	entries := func(op history.Op) []kvtree.Entry { return decode[kvtree.Answer](op.Return.Value).Entries }
	newer, ok := s.choose(r, kvtree.FRead)
	if !ok || len(entries(newer)) == 0 {
		return nil
	}
	seen := entries(newer)[0]
	older, ok := s.before(newer, func(op history.Op) bool {
		return op.Call.F == kvtree.FRead && slices.ContainsFunc(entries(op), func(e kvtree.Entry) bool {
			return e.Key == seen.Key && 0 < e.Modify && e.Modify < seen.Modify
		})
	})
	if !ok {
		return nil
	}
	older = s.twin(older)
	older.Call.At, older.Return.At = newer.Return.At+1, newer.Return.At+2
	return &violation{added: []history.Event{older.Call, older.Return}}
}

func promisedUntil(renewal history.Op) time.Duration {
	return renewal.Call.At + decode[map[string]time.Duration](renewal.Return.Value)["ttl_ms"]*time.Millisecond
}

// earlyExpiry ends a lease just before a read that found it within its TTL.
func earlyExpiry(r *rand.Rand, s *site) *violation {
	read, ok := s.choose(r, "read")
	ofLease := func(e history.Event) bool { return bytes.Equal(e.Value, read.Return.Value) }
	promise, promised := s.before(read, func(op history.Op) bool { return op.Call.F != "revoke" && ofLease(op.Call) })
	if !ok || !promised || read.Return.At >= promisedUntil(promise) {
		return nil
	}
	v, until := &violation{}, time.Duration(0)
	for _, op := range s.ops {
		if op.Return.Kind == history.OK && ofLease(op.Call) {
			until = 0
			if op.Call.F != "revoke" {
				until = promisedUntil(op)
			}
		}
		gone := done(op, "read") && !ofLease(op.Return) || op.Return.Err == history.Gone && ofLease(op.Call) || done(op, "grant") && !ofLease(op.Call)
		switch {
		case gone && op.Call.Key == read.Call.Key && op.Call.At > read.Call.At && op.Return.At < until:
			return nil // the lease ends early in the recorded run too
		case op.Call.F == "revoke" && ofLease(op.Call) && op.Call.At <= read.Return.At:
			return nil
		case op.Call.At < read.Call.At || op.Return.Kind != history.OK:
		case ofLease(op.Call):
			v.replaced = append(v.replaced, refused(op, history.Gone))
		case ofLease(op.Return):
			v.replaced = append(v.replaced, returning(op, history.Op{}))
		}
	}
	return v
}

func phantomWakeup(r *rand.Rand, s *site) *violation {
	wait, ok := s.choose(r, "await")
	if !ok {
		return nil
	}
	reported := decode[history.Woken](wait.Return.Value)
	if reported.Value == "" {
		return nil
	}
	reported.Value = "987654321987"
	return replacing(with(wait.Return, reported))
}

// droppedWakeup adds a wait that is not woken, although the next version of its key was shown a second before its end.
func droppedWakeup(r *rand.Rand, s *site) *violation {
	wait, ok := s.choose(r, "await")
	if !ok {
		return nil
	}
	asked, reported := decode[history.Awaited](wait.Call.Value), decode[history.Woken](wait.Return.Value)
	wait = s.twin(wait)
	wait.Return.At, wait.Return.Stamp = wait.Call.At+time.Duration(asked.Patience)*time.Millisecond, history.Stamp{}
	if slices.ContainsFunc(s.notes.Faults, func(f history.Fault) bool {
		return slices.Contains(f.Impact.Down, wait.Call.Node) && f.Began <= wait.Return.At && wait.Call.At <= f.Healed
	}) {
		return nil // a node that is down owes no notification
	}
	if !reported.Woken || wait.Return.At >= s.events[len(s.events)-1].At || !slices.ContainsFunc(s.ops, func(op history.Op) bool {
		return op.Call.Key == wait.Call.Key && op.Return.Kind == history.OK && op.Return.Stamp.Version > asked.Version &&
			max(op.Return.At, wait.Call.At) < wait.Return.At-time.Second
	}) {
		return nil
	}
	return &violation{added: []history.Event{wait.Call, with(wait.Return, history.Woken{Version: min(reported.Version, asked.Version)})}}
}

// secondHolder grants a lock to a second client at the same time and with the same token, until it is released.
func secondHolder(r *rand.Rand, s *site) *violation {
	release, ok := s.choose(r, "release")
	acquire, held := s.before(release, func(op history.Op) bool { return op.Call.F == "acquire" && sameSession(op, release) })
	if !ok || !held {
		return nil
	}
	acquire, release = s.twin(acquire), s.twin(release)
	return &violation{added: []history.Event{acquire.Call, acquire.Return, release.Call, release.Return}}
}
