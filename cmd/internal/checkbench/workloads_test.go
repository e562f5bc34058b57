package checkbench

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

var null = json.RawMessage("null")

// registers reads half of the time, and otherwise writes or compares and sets unique values. Each group of keys is
// replaced after perGroup calls, or never if that is 0.
func registers(group, perGroup int, versions bool) workload {
	return func(s *simulation, n int) {
		type register struct{ value, version int }
		held, revision := map[string]register{}, 0
		show := func(r register) json.RawMessage {
			if r.value == 0 {
				return null
			}
			return text("%d", r.value)
		}
		s.concurrently(n, func() call {
			key := fmt.Sprintf("r%d.%d", s.IntN(group), s.calls/cmp.Or(perGroup, n+1))
			old, fresh := held[key], register{value: s.calls + 1}
			c := call{F: []string{"read", "read", "write", "cas"}[s.IntN(4)], Key: key}
			switch c.F {
			case "write":
				c.Value = show(fresh)
			case "cas":
				c.Value = text("[%s,%s]", show(old), show(fresh))
			}
			c.apply = func(e *history.Event) {
				switch {
				case e.F == "cas" && held[key] != old:
					e.Kind, e.Err = history.Fail, history.Mismatch
				case e.F != "read":
					revision++
					held[key] = register{fresh.value, revision}
				}
				e.Value = show(held[key])
				if versions {
					e.Stamp.Version = uint64(held[key].version)
				}
			}
			return c
		})
	}
}

// transactions has one to four micro-operations on ten keys, each of which is replaced after 32 writes, as in Elle.
// The function write is "append" or "w".
func transactions(write string, readFirst bool) workload {
	return func(s *simulation, n int) {
		const keys, writesPerKey = 10, 32
		type micro struct{ key, value int } // a read has no value
		var writes [keys]int
		held, value := map[int][]byte{}, 0
		show := func(ops []micro, read func(key int) []byte, written func(micro)) json.RawMessage {
			var parts [][]byte
			for _, m := range ops {
				if m.value == 0 {
					parts = append(parts, text(`["r",%d,%s]`, m.key, read(m.key)))
					continue
				}
				parts = append(parts, text(`[%q,%d,%d]`, write, m.key, m.value))
				written(m)
			}
			return text("[%s]", bytes.Join(parts, []byte(",")))
		}
		read := func(key int) []byte {
			switch {
			case write == "append":
				return text("[%s]", held[key])
			case held[key] == nil:
				return null
			}
			return held[key]
		}
		written := func(m micro) {
			if write == "w" {
				held[m.key] = nil
			} else if held[m.key] != nil {
				held[m.key] = append(held[m.key], ',')
			}
			held[m.key] = strconv.AppendInt(held[m.key], int64(m.value), 10)
			delete(held, m.key-100*keys) // no call is open for that long
		}
		s.concurrently(n, func() call {
			var ops []micro
			for range 1 + s.IntN(4) {
				i := s.IntN(keys)
				m := micro{key: i + keys*(writes[i]/writesPerKey)}
				if s.IntN(2) == 0 {
					if readFirst {
						ops = append(ops, m)
					}
					writes[i]++
					value++
					m.value = value
				}
				ops = append(ops, m)
			}
			return call{
				history.Event{F: "txn", Value: show(ops, func(int) []byte { return null }, func(micro) {})},
				func(e *history.Event) { e.Value = show(ops, read, written) },
			}
		})
	}
}

// banks transfers between eight accounts and reads them. A bank is replaced after 200 calls.
func banks(s *simulation, n int) {
	terms := history.Bank{Accounts: 8, Balance: 25, Overdraft: true}
	var current map[int]int64
	s.concurrently(n, func() call {
		if s.calls%200 == 0 {
			current = map[int]int64{}
			for account := range terms.Accounts {
				current[account] = terms.Balance
			}
		}
		key, held := fmt.Sprint("bank-", s.calls/200), current
		if s.IntN(2) == 0 {
			return call{history.Event{F: "read", Key: key, Value: marshal(terms)}, func(e *history.Event) { e.Value = marshal(held) }}
		}
		t := history.Transfer{From: s.IntN(terms.Accounts), To: s.IntN(terms.Accounts), Amount: 1 + s.Int64N(5)}
		return call{history.Event{F: "transfer", Key: key, Value: marshal(t)}, func(e *history.Event) {
			held[t.From] -= t.Amount
			held[t.To] += t.Amount
			e.Value = nil
		}}
	})
}

// counters adds to and reads one counter.
func counters(s *simulation, n int) {
	count := 0
	s.concurrently(n, func() call {
		if amount := 1 + s.IntN(10); amount <= 5 {
			return call{history.Event{F: "add", Value: text("%d", amount)}, func(*history.Event) { count += amount }}
		}
		return call{history.Event{F: "read"}, func(e *history.Event) { e.Value = text("%d", count) }}
	})
}

// sets adds to and reads a set, which is replaced after 200 calls.
func sets(s *simulation, n int) {
	held := map[string][]int{}
	s.concurrently(n, func() call {
		key, value := fmt.Sprint("s", s.calls/200), s.calls
		delete(held, fmt.Sprint("s", s.calls/200-10))
		if s.IntN(2) == 0 {
			return call{
				history.Event{F: "add", Key: key, Value: text("%d", value)},
				func(*history.Event) { held[key] = append(held[key], value) },
			}
		}
		return call{
			history.Event{F: "read", Key: key},
			func(e *history.Event) { e.Value = marshal(append([]int{}, held[key]...)) },
		}
	})
}

// revisions puts and reads ten keys of a store with revisions. A watch receives the changes of each 100 calls.
func revisions(s *simulation, n int) {
	store := mvcc.Holding(1, nil)
	for s.calls < n {
		watched := mvcc.Watched{Created: store.Revision}
		watch := call{Event: history.Event{
			F: "watch", Value: marshal(mvcc.Op{Watch: &mvcc.Watch{Span: mvcc.Prefix("k"), From: store.Revision + 1}}),
		}}
		s.invoke(&watch, clients)
		began := s.now
		for i := range 99 {
			key := fmt.Sprint("k", s.IntN(10))
			f, op := "range", mvcc.Op{Range: &mvcc.Range{Key: key}}
			if s.IntN(2) == 0 {
				f, op = "put", mvcc.Op{Put: &mvcc.Put{Key: key, Value: strconv.Itoa(s.calls)}}
			}
			s.do(i%clients, call{history.Event{F: f, Value: marshal(op)}, func(e *history.Event) {
				result, err := store.Apply(op)
				if err != nil {
					panic(err)
				}
				e.Value, e.Stamp.Revision = marshal(result), uint64(store.Revision)
			}})
			if kv, _ := store.Get(key); op.Put != nil {
				watched.Batches = append(watched.Batches,
					mvcc.Batch{Revision: store.Revision, After: s.now - began, Events: mvcc.Events{{KV: kv}}})
			}
		}
		watch.Value = marshal(mvcc.Result{Watched: &watched})
		s.log.Append(watch.Event)
	}
}

// trees sets and gets four keys of a tree, one call at a time. The tree is replaced after 400 calls.
func trees(s *simulation, n int) {
	for next := treeCalls(s, 50); s.calls < n; {
		s.do(s.calls%clients, next())
	}
}

// crowdedTrees is [trees] with busy clients that mostly write.
func crowdedTrees(s *simulation, n int) { s.concurrently(n, treeCalls(s, 80)) }

// treeCalls returns a source of calls on trees, with a percentage of writes.
func treeCalls(s *simulation, writes int) func() call {
	held := map[string]kvtree.Entry{}
	index := uint64(1)
	return func() call {
		root, key := fmt.Sprintf("t%d/", s.calls/400), fmt.Sprint("k", s.IntN(4))
		op := kvtree.Op{Verb: kvtree.Get, Key: key}
		if s.IntN(100) < writes {
			op.Verb, op.Value = kvtree.Set, strconv.Itoa(s.calls)
		}
		f := map[kvtree.Verb]string{kvtree.Get: kvtree.FRead, kvtree.Set: kvtree.FWrite}[op.Verb]
		asked := history.Event{F: f, Key: root, Value: marshal(kvtree.Request{Ops: []kvtree.Op{op}})}
		return call{asked, func(e *history.Event) {
			var answer kvtree.Answer
			switch entry, exists := held[root+key]; {
			case op.Verb == kvtree.Set:
				index++
				held[root+key] = kvtree.Entry{Key: key, Value: op.Value, Create: cmp.Or(entry.Create, index), Modify: index}
			case exists:
				answer = kvtree.Answer{Entries: []kvtree.Entry{entry}, Index: entry.Modify}
			default:
				answer.Index = index
			}
			e.Value = marshal(answer)
		}}
	}
}

// waits has a client that waits for each write of a key, and then reads it. The key is replaced after 1,000 calls.
func waits(s *simulation, n int) {
	for version := uint64(1); s.calls < n; version++ {
		key, value := fmt.Sprint("r", s.calls/1000), text("%d", version)
		stamp := func(e *history.Event) { e.Value, e.Stamp.Version = value, version }
		await := call{Event: history.Event{
			F: "await", Key: key, Value: marshal(history.Awaited{Version: version - 1, Patience: 2000}),
		}}
		s.invoke(&await, 0)
		s.do(1, call{history.Event{F: "write", Key: key, Value: value}, stamp})
		await.Value = marshal(history.Woken{Woken: true})
		s.log.Append(await.Event)
		s.do(0, call{history.Event{F: "read", Key: key}, stamp})
	}
}

// locks passes a lock between two clients, each of which writes once. One holder in a hundred is told that it has lost
// the lock.
func locks(s *simulation, n int) {
	s.note(history.Controller, history.FTest, "", history.Test{
		Version: 1, Nodes: nodes, Companions: []string{"c1", "guard"}, Checkers: []string{"mutex"},
	})
	s.phase(history.PhaseLoad)
	event := func(f string, value json.RawMessage) call {
		return call{F: f, Node: "c1", Key: "lock", Value: value}
	}
	acquire := event("acquire", nil)
	s.invoke(&acquire, 1)
	for token := uint64(1); s.calls < n; token++ {
		holder := int(token % 2)
		acquire.Value = text(`{"token":%d}`, token)
		s.log.Append(acquire.Event)
		acquire = event("acquire", nil)
		s.invoke(&acquire, 1-holder)
		write := event("write", text("%d", token))
		write.apply = func(*history.Event) {
			s.note(history.Observer, history.FGuarded, "guard", history.Guarded{
				Seq: token, Process: holder, Lock: "lock", Token: token, Highest: token - 1, Value: token, Accepted: true,
			})
		}
		s.do(holder, write)
		if token%100 == 0 {
			s.note(history.Observer, history.FLost, "c1", history.Lost{Process: holder, Lock: "lock", Token: token, At: s.now})
		}
		s.do(holder, event("release", nil))
	}
}

// leases grants a lease on each of 40 keys in turn, keeps it alive once, and reads the key until the lease has run out.
func leases(s *simulation, n int) {
	const ttl = 20 * time.Millisecond
	for id := 1; s.calls < n; id++ {
		key, value := fmt.Sprint("lease-", id%40), text("%d", id)
		var end time.Duration
		for _, f := range []string{"grant", "keepalive"} {
			s.do(0, call{history.Event{F: f, Key: key, Value: value}, func(e *history.Event) {
				e.Value, end = text(`{"lease":%d,"ttl_ms":%d}`, id, ttl.Milliseconds()), s.now+ttl
			}})
			for i := 0; f == "grant" && i < 10 || f == "keepalive" && value != nil; i++ {
				s.do(1, call{history.Event{F: "read", Key: key}, func(e *history.Event) {
					e.Value = value
					if s.now > end {
						e.Value, value = null, nil
					}
				}})
			}
		}
	}
}

// restored is [registers], followed by a write that a restored cluster has, and that is read much later.
func restored(s *simulation, n int) {
	registers(10, 2000, false)(s, n)
	for _, kind := range []history.Kind{history.Invoke, history.OK} {
		s.log.Append(history.Event{Process: n + clients, Kind: kind, F: "write", Node: "n1", Key: "last", Value: text("1")})
	}
	s.now += time.Hour
	s.log.Append(history.Event{Process: n + clients, Kind: history.Invoke, F: "read", Node: "n1", Key: "last"})
	s.log.Append(history.Event{Process: n + clients, Kind: history.OK, F: "read", Node: "n1", Key: "last", Value: text("1")})
	s.note(history.Controller, history.FRestore, "", history.Restore{
		Node: "n1", Began: s.now + 1, Ended: s.now + 1, Values: map[string]map[string]json.RawMessage{"n1": {"last": text("1")}},
	})
}

// terse reads and writes 5,000 keys at random, in the shortest lines that another tool would write.
func terse(s *simulation, n int) {
	const line = `{"at":%d,"process":%d,"kind":%q,"f":%q,"key":"k%d"%s}` + "\n"
	var held [5000]string
	for i := range n {
		key, f, asked := s.IntN(len(held)), "read", ""
		if held[key] == "" || s.IntN(2) == 0 {
			held[key] = fmt.Sprintf(`,"value":%d`, i)
			f, asked = "write", held[key]
		}
		fmt.Fprintf(s.out, line, 2*i, i%clients, "invoke", f, key, asked)
		fmt.Fprintf(s.out, line, 2*i+1, i%clients, "ok", f, key, held[key])
	}
}

// fewValues has 50 clients that read, write, and compare and set five values of one register, as in Jepsen's tests.
func fewValues(s *simulation, n int) {
	held := null
	s.crowd(50, n, func() call {
		old, value := text("%d", s.IntN(5)), text("%d", s.IntN(5))
		switch s.IntN(3) {
		case 0:
			return call{history.Event{F: "read"}, func(e *history.Event) { e.Value = held }}
		case 1:
			return call{history.Event{F: "write", Value: value}, func(*history.Event) { held = value }}
		}
		return call{history.Event{F: "cas", Value: text("[%s,%s]", old, value)}, func(e *history.Event) {
			if bytes.Equal(held, old) {
				held = value
			} else {
				e.Kind, e.Value = history.Fail, nil
			}
		}}
	})
}

// wideStore puts and reads half as many keys as it makes calls, so most indeterminate puts are never observed.
func wideStore(s *simulation, n int) {
	store := mvcc.Holding(1, nil)
	s.concurrently(n, func() call {
		key := fmt.Sprint("k", s.IntN(n/2))
		f, op := "range", mvcc.Op{Range: &mvcc.Range{Key: key}}
		if s.IntN(2) == 0 {
			f, op = "put", mvcc.Op{Put: &mvcc.Put{Key: key, Value: strconv.Itoa(s.calls)}}
		}
		return call{history.Event{F: f, Value: marshal(op)}, func(e *history.Event) {
			result, _ := store.Apply(op) // neither can fail
			e.Value, e.Stamp.Revision = marshal(result), uint64(store.Revision)
		}}
	})
}
