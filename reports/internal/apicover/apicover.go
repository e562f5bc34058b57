// Package apicover finds the API features that a history has exercised, for a store with revisions such as etcd. A
// request field is covered if it was set in an operation that the store executed. Each position in a transaction is
// counted separately.
package apicover

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// Group is a kind of request at one position, or a kind of response, with its features.
type Group struct {
	Name     string
	Features []string
}

// Feature identifies a feature within its group.
type Feature struct{ Group, Name string }

// The groups that are not the fields of one message.
const (
	compaction = "compact"
	leases     = "lease"
	messages   = "watch messages"
	refusals   = "refusal"
)

// largeValue is the feature of a put whose value is above 1 MiB.
const largeValue = "large value"

// choices are the values of the fields that are enumerations.
var choices = map[string][]string{
	"sort":  {"key", "value", "version", "create", "mod"},
	"field": {"value", "version", "create", "mod", "lease"},
	"is":    {"=", "!", "<", ">"},
}

// Groups returns all features.
func Groups() (all []Group) {
	for _, position := range []string{"", " in then", " in else", " in nested then", " in nested else"} {
		all = append(all, groupOf[mvcc.Range]("range"+position), groupOf[mvcc.Put]("put"+position),
			groupOf[mvcc.Delete]("delete"+position))
	}
	return append(all, groupOf[mvcc.Compare]("compare"), groupOf[mvcc.Compare]("nested compare"),
		groupOf[mvcc.Watch]("watch"),
		Group{messages, []string{
			"event", largeValue, "fragment", "progress", "periodic progress", "compacted", "canceled",
		}},
		Group{compaction, []string{"revision", "physical"}},
		Group{leases, []string{"grant", "grant without ID", "keep-alive", "revoke", "time to live", "keys"}},
		Group{refusals, []string{
			history.NoLease, history.Gone, history.Taken, history.NoKey, history.Compacted, history.FutureRevision,
			mvcc.EmptyKey, mvcc.ValueProvided, mvcc.LeaseProvided, mvcc.DuplicateKey, mvcc.TooManyOps, mvcc.TooLarge,
			mvcc.TTLTooLarge, mvcc.EmptyRange,
		}})
}

func groupOf[T any](name string) Group {
	g := Group{Name: name}
	eachField(reflect.ValueOf(*new(T)), func(field string, _ reflect.Value) {
		if choices[field] == nil {
			g.Features = append(g.Features, field)
		}
		for _, choice := range choices[field] {
			g.Features = append(g.Features, field+" "+choice)
		}
	})
	return g
}

// eachField visits the fields of a request by their names in a history.
func eachField(v reflect.Value, visit func(name string, value reflect.Value)) {
	for field, value := range v.Fields() {
		if field.Anonymous {
			eachField(value, visit)
			continue
		}
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		visit(name, value)
	}
}

// Reached is a set of features.
type Reached map[Feature]bool

// Of returns the features that a run has exercised; nil if none of its workloads is judged as a store with revisions.
func Of(h *history.History) (r Reached) {
	for _, view := range h.ByWorkload() {
		if t, _ := view.Test(); !slices.Contains(t.Checkers, "kv") {
			continue
		}
		if r == nil {
			r = Reached{}
		}
		for c := range view.Calls() {
			var op mvcc.Op
			var answer mvcc.Result
			switch {
			case c.Kind() == history.Fail:
				r[Feature{refusals, c.Err()}] = true
			case c.Kind() != history.OK || json.Unmarshal(c.Asked().Text(), &op) != nil: // kv reports malformed calls
			case op.Txn == nil && op.Watch == nil || json.Unmarshal(c.Answer().Text(), &answer) == nil:
				r.add(op, answer, "")
			}
		}
	}
	return r
}

func (r Reached) mark(group, name string, reached bool) {
	if reached {
		r[Feature{group, name}] = true
	}
}

func (r Reached) fields(group string, request any) {
	eachField(reflect.ValueOf(request), func(name string, value reflect.Value) {
		if choices[name] != nil {
			name += " " + value.String()
		}
		r.mark(group, name, !value.IsZero())
	})
}

// add adds an operation that was executed at a position.
func (r Reached) add(op mvcc.Op, answer mvcc.Result, position string) {
	switch {
	case op.Range != nil:
		r.fields("range"+position, *op.Range)
	case op.Put != nil:
		r.fields("put"+position, *op.Put)
	case op.Delete != nil:
		r.fields("delete"+position, *op.Delete)
	case op.Txn != nil:
		r.addTxn(op.Txn, answer, position != "")
	case op.Watch != nil && answer.Watched != nil:
		r.fields("watch", *op.Watch)
		r.addMessages(op.Watch, answer.Watched)
	}
	r.mark(compaction, "revision", op.Compact > 0)
	r.mark(compaction, "physical", op.Physical)
	r.mark(leases, "grant", op.Grant != nil)
	r.mark(leases, "grant without ID", op.Grant != nil && op.Grant.ID == 0)
	r.mark(leases, "keep-alive", op.KeepAlive != nil)
	r.mark(leases, "revoke", op.Revoke != nil)
	r.mark(leases, "time to live", op.TimeToLive != nil)
	r.mark(leases, "keys", op.TimeToLive != nil && op.TimeToLive.Keys)
}

func (r Reached) addTxn(t *mvcc.Txn, answer mvcc.Result, nested bool) {
	depth, name, ops := "", "else", t.Else
	if nested {
		depth = "nested "
	}
	if answer.Succeeded {
		name, ops = "then", t.Then
	}
	for _, c := range t.If {
		r.fields(depth+"compare", c)
	}
	for i, op := range ops[:min(len(ops), len(answer.All))] {
		r.add(op, answer.All[i], " in "+depth+name)
	}
}

func (r Reached) addMessages(w *mvcc.Watch, sent *mvcc.Watched) {
	r.mark(messages, "compacted", sent.Compacted > 0)
	r.mark(messages, "canceled", sent.Canceled)
	for _, b := range sent.Batches {
		r.mark(messages, "event", len(b.Events) > 0)
		r.mark(messages, "fragment", b.Fragment)
		r.mark(messages, "progress", len(b.Events) == 0 && w.Progress)
		r.mark(messages, "periodic progress", len(b.Events) == 0 && !w.Progress)
		r.mark(messages, largeValue, slices.ContainsFunc(b.Events, func(e mvcc.Event) bool {
			return mvcc.Size(e.Value) > 1<<20
		}))
	}
}
