package jepsen

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// Tests add fields of their own to operations. Those that only describe a call are ignored. Those that may select the
// object of a call are refused if their values differ. A remark names all others.
var (
	describing = []string{"index", "node", "exception", "debug", "latency", "final?"}
	selecting  = []string{
		"key", "k", "keys", "key-id", "key_id", "register", "reg", "object", "obj", "var", "variable", "path", "table",
		"bucket", "namespace", "collection",
	}
)

// maxNamed limits the fields that a remark names.
const maxNamed = 8

// otherField is a field that sunder does not interpret. Its value is valid until the next operation is read.
type otherField struct {
	name  string
	value []byte
}

// otherFields summarizes such fields of all clients' operations.
type otherFields struct {
	first    map[string]string // by name: the first value
	selector string            // a field that may select the object, and whose values differ
}

func (all *otherFields) add(fields []otherField) {
	for _, f := range fields {
		if isNil(f.value) || slices.Contains(describing, f.name) {
			continue
		}
		if all.first == nil {
			all.first = map[string]string{}
		}
		selects := slices.Contains(selecting, f.name)
		switch first, seen := all.first[f.name]; {
		case !seen && (selects || len(all.first) < maxNamed):
			all.first[f.name] = string(f.value)
		case selects && first != string(f.value):
			all.selector = f.name
		}
	}
}

// remark names the ignored fields, if there are any.
func (all *otherFields) remark(h *history.History) {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(all.first)) {
		names = append(names, fmt.Sprintf("%.40q", name))
	}
	if names != nil {
		h.Remark("ignored fields: " + strings.Join(names, ", "))
	}
}

// assignKeys gives both events of a call the :key that either has. If any call has one, so must all that may have
// changed or observed something. An error comes with the operation at fault.
func assignKeys(ops []operation) (*operation, error) {
	if !hasKeys(ops) {
		return nil, nil
	}
	open := map[int]*operation{}
	inert := map[*operation]bool{}
	for i := range ops {
		o := &ops[i]
		switch call := open[o.process]; {
		case o.kind == history.Invoke:
			open[o.process] = o
		case call == nil: // the history refuses it
		case isNil(o.key):
			o.key = call.key
			if isNil(o.key) && (o.kind == history.Fail && o.found == nil || o.kind == history.Info && o.f == "read") {
				inert[call] = true
			}
		case isNil(call.key):
			call.key = o.key
		case !bytes.Equal(o.key, call.key):
			return o, fmt.Errorf("the completion has the :key %.40s, but its invocation has %.40s", o.key, call.key)
		}
	}
	var first []byte // the key of the first transaction
	for i := range ops {
		switch o := &ops[i]; {
		case o.kind != history.Invoke || inert[o]:
		case isNil(o.key):
			return o, errors.New("an operation has no :key, but others have one")
		case o.f != transaction:
		case first == nil:
			first = o.key
		case !bytes.Equal(o.key, first):
			return o, errors.New("transactions under several values of :key are not supported: check each :key by itself")
		}
	}
	return nil, nil
}

func hasKeys(ops []operation) bool {
	return slices.ContainsFunc(ops, func(o operation) bool { return !isNil(o.key) })
}

// keyName returns the name of a key that is given as JSON.
func keyName(key []byte) (name string) {
	if json.Unmarshal(key, &name) != nil || key[0] != '"' || json.Valid([]byte(name)) {
		return string(key) // a number, or a string that looks like one
	}
	return name
}
