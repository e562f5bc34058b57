package checkers

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/harness/history"
)

// ForHistory returns the names of the checkers that a history's test description lists. For a history of client
// operations alone, it returns cycles if any operation is a transaction, bank if any is a transfer, set or counter if
// any is an add, set:eventual if any is a broadcast, kv and watch for the requests of a store with revisions, bank if
// all are reads of balances, and otherwise linear. If the notes of a run are malformed or lack the description, it
// returns linear, leader and state.
func ForHistory(h *history.History) []string {
	notes := h.Notes()
	switch {
	case notes.Test != nil && len(notes.Test.Checkers) > 0:
		return notes.Test.Checkers
	case len(notes.Problems) > 0:
		return []string{"linear", "leader", "state"}
	}
	name := "linear"
	for c := range h.Calls() {
		switch asked := c.Asked(); {
		case c.F() == "transfer":
			return []string{"bank"}
		case c.F() == "broadcast":
			return []string{"set:" + checkutil.ModelEventual}
		case c.F() == "add":
			name = "set"
		case !asked.Literal():
		case isRequest(c, "put", "range", "txn"):
			return revisionCheckers(h)
		case asked.Text()[0] != '[':
		case c.F() == "txn" || checkutil.LooksLikeTransaction(string(asked.Text())):
			return []string{"cycles"}
		}
	}
	if name == "set" && readsNumbers(h) {
		name = "counter"
	}
	if name == "linear" && onlyReadsBalances(h) {
		name = "bank"
	}
	return []string{name}
}

// onlyReadsBalances reports whether all calls are reads, and the first that returned something returned a map of
// numbers, or a list of several. A register that was never written cannot have such a value.
func onlyReadsBalances(h *history.History) bool {
	var first []byte
	for c := range h.Calls() {
		if c.F() != "read" {
			return false
		}
		if text := c.Answer().Text(); len(first) == 0 && c.Kind() == history.OK && string(text) != "null" {
			first = text
		}
	}
	var byAccount map[string]float64
	if json.Unmarshal(first, &byAccount) == nil {
		return len(byAccount) > 0
	}
	var list []float64
	return json.Unmarshal(first, &list) == nil && len(list) > 1
}

// readsNumbers reports whether the first read that returned something returned a number.
func readsNumbers(h *history.History) bool {
	for c := range h.Calls() {
		if c.F() != "read" || c.Kind() != history.OK {
			continue
		}
		if text := c.Answer().Text(); len(text) > 0 && string(text) != "null" {
			return bytes.ContainsAny(text[:1], "-0123456789")
		}
	}
	return false
}

// isRequest reports whether a call is one of the given requests of a store with revisions.
func isRequest(c history.Call, names ...string) bool {
	return slices.Contains(names, c.F()) && bytes.HasPrefix(c.Asked().Text(), []byte(`{"`+c.F()+`":`))
}

func revisionCheckers(h *history.History) []string {
	for c := range h.Calls() {
		if isRequest(c, "watch") {
			return []string{"kv", "watch"}
		}
	}
	return []string{"kv"}
}
