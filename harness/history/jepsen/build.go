package jepsen

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// build converts operations to a history. The values of jepsen.independent are pairs [key value].
func build(ops []operation, named processes, others otherFields, name string) (*history.History, error) {
	h := &history.History{}
	where := func(o *operation) string {
		if o.pos < 0 {
			return fmt.Sprintf("%s, operation %d", name, -1-o.pos)
		}
		return fmt.Sprintf("%s:%d", name, o.pos)
	}
	steps := []func([]operation) (*operation, error){assignProcesses, assignFunctions, assignKeys, requireLists}
	for _, step := range steps {
		if o, err := step(ops); err != nil {
			return nil, fmt.Errorf("%s: %w", where(o), err)
		}
	}
	if field := ignoredClock(ops); field != "" {
		return nil, fmt.Errorf("%s: the field %.40q goes back, so the lines may be out of order: give times in the field "+
			"time, as numbers from 0 or as RFC 3339 dates, or else remove it", name, field)
	}
	sorted, culprit, err := sortByTime(ops)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", where(culprit), err)
	}
	complete(ops)
	transactions, aggregates := has(ops, transaction), has(ops, add) || has(ops, broadcast) || has(ops, transfer)
	keyed := !transactions && independent(ops)
	if !transactions && !aggregates && versioned(ops, keyed) {
		return nil, fmt.Errorf(
			"%s: reads that return [version value], as in Jepsen's tests of etcd and Consul, are not supported",
			name,
		)
	}
	if field := selectingField(ops, keyed); field != "" && !transactions {
		return nil, fmt.Errorf("%s: the field %.40q may say which register or set an operation uses: make it part of the "+
			"field key if it does, or else remove it", name, field)
	}
	empty := []byte("[]") // in Clojure, nil is an empty collection
	if aggregates && readsNumber(ops, keyed) {
		empty = []byte("0") // a counter that does not exist
	}
	names := named.names()
	var last time.Duration
	for i := range ops {
		o := &ops[i]
		if !sorted {
			last++ // keep Jepsen's order: a later line gets a later time, if only by a nanosecond
		}
		last = max(last, time.Duration(o.time))
		if last >= history.Never {
			return nil, fmt.Errorf("%s: :time %d is too large", where(o), o.time)
		}
		if o.kind == history.Fail && o.err == history.Mismatch && o.found == nil {
			o.err = "mismatch with an unknown value" // without :found, it is not an observation
		}
		e := history.Event{At: last, Process: o.process, Kind: o.kind, F: o.f, Err: o.err, Value: o.value, Final: o.final}
		e.ProcessName = names[o.process]
		if !keyed && !isNil(o.key) {
			e.Key = keyName(o.key)
		}
		if keyed {
			key, value, ok := history.Pair(o.value)
			if three := triple(o); three != nil {
				key, value, ok = three[0], fmt.Appendf(nil, "[%s,%s]", three[1], three[2]), true
			}
			switch {
			case ok:
				if !isNil(o.key) && string(o.key) != string(key) {
					key = fmt.Appendf(nil, "[%s,%s]", o.key, key)
				}
				e.Key, e.Value = keyName(key), value
			case o.kind == history.OK || o.kind == history.Invoke:
				return nil, fmt.Errorf("%s: the value %.200s is not a pair [key value] like the earlier ones",
					where(o), orNil(o.value))
			default:
				e.Value = nil
			}
		}
		switch {
		case o.kind == history.Fail && o.err == history.Mismatch:
			e.Value = o.found
			if string(o.found) == `":another"` {
				e.Value = nil // the value that was found is unknown
			}
		case o.kind == history.OK && o.f == "read" && isNil(e.Value) && aggregates:
			e.Value = empty
		case o.kind == history.Invoke && o.f == "read" && aggregates && isBank(e.Value): // from an exported run
		case o.kind == history.Fail || o.kind == history.Info || o.kind == history.Invoke && o.f == "read":
			e.Value = nil
		}
		if err := h.Append(e); err != nil {
			return nil, fmt.Errorf("%s: %w", where(o), err)
		}
	}
	if sorted {
		h.Remark("times go back in the file, so the operations were sorted by time")
	}
	others.remark(h)
	if !keyed && !transactions && !aggregates && !hasKeys(ops) && pairs(ops) {
		h.Remark("all values are pairs, but were read as values of one key, because reads are not invoked with [key nil]")
	}
	return h, nil
}

// complete copies the values of completions to their invocations, as Knossos does, because some clients fill in the
// arguments only then. A transaction or an add keeps a value that it has, so that its checker can compare the two.
func complete(ops []operation) {
	open := make(map[int]*operation)
	for i := range ops {
		switch o := &ops[i]; {
		case o.kind == history.Invoke:
			open[o.process] = o
		case o.kind == history.OK && o.f != "read" && !isNil(o.value):
			call := open[o.process]
			compared := o.f == transaction || o.f == add || o.f == broadcast
			if call != nil && call.f == o.f && (!compared || unspecified(call.value)) {
				call.value = o.value
			}
		}
	}
}

// unspecified reports whether an invocation leaves its value to the completion: it has nil, or [key nil].
func unspecified(value []byte) bool {
	if isNil(value) {
		return true
	}
	_, inner, pair := history.Pair(value)
	return pair && isNil(inner)
}

// has reports whether some operation has the function f.
func has(ops []operation, f string) bool {
	return slices.ContainsFunc(ops, func(o operation) bool { return o.f == f })
}

// isBank reports whether a value is a [history.Bank].
func isBank(value []byte) bool {
	if isNil(value) {
		return false
	}
	_, err := history.Strictly[history.Bank](value, "accounts", "balance")
	return err == nil
}

// readsNumber reports whether some read returned a number.
func readsNumber(ops []operation, keyed bool) bool {
	return slices.ContainsFunc(ops, func(o operation) bool {
		if o.f != "read" || o.kind != history.OK {
			return false
		}
		value := o.value
		if keyed {
			_, value, _ = history.Pair(value)
		}
		return len(value) > 0 && (value[0] == '-' || natural(value[:1]))
	})
}

// triple returns the key, the old and the new value of a compare-and-set that has them in one list, or nil.
func triple(o *operation) []json.RawMessage {
	var three []json.RawMessage
	if o.f != "cas" || json.Unmarshal(o.value, &three) != nil || len(three) != 3 {
		return nil
	}
	return three
}

// versioned reports whether reads are invoked with [nil nil] or [key [nil nil]], and so return a version and a value.
func versioned(ops []operation, keyed bool) bool {
	for i := range ops {
		if ops[i].kind != history.Invoke || ops[i].f != "read" {
			continue
		}
		key, inner, ok := history.Pair(ops[i].value)
		if _, _, nested := history.Pair(inner); ok && (nested || keyed && string(key) == "null") {
			return true
		}
	}
	return false
}

// pairs reports whether each value that is written or read is a pair, so that it might be a key and a value.
func pairs(ops []operation) bool {
	some := false
	for i := range ops {
		o := &ops[i]
		if o.f != "read" && o.f != "write" || isNil(o.value) {
			continue
		}
		if _, _, ok := history.Pair(o.value); !ok {
			return false
		}
		some = true
	}
	return some
}

// independent reports whether the values come from jepsen.independent, where even a read is invoked with a pair.
func independent(ops []operation) bool {
	reads, pairs := 0, 0
	for i := range ops {
		o := &ops[i]
		if o.kind != history.Invoke {
			continue
		}
		_, inner, pair := history.Pair(o.value)
		_, _, nested := history.Pair(inner)
		switch {
		case o.f == "read":
			reads++
			if !pair {
				return false
			}
		case triple(o) != nil:
			pairs++
		case !pair && o.f != "delete", o.f == "cas" && !nested: // a delete of a bare key is refused later
			return false
		case nested:
			pairs++
		}
	}
	return reads > 0 || pairs > 0
}
