package jepsen

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// Tests add fields of their own to operations. Those that only describe a call are ignored. Those that may select the
// object of a call, or give its time, are refused if that would change the history. A remark names all others.
var describing = []string{"index", "node", "exception", "debug", "latency"}

// role is the likely purpose of a test's own field, judged by its name.
type role uint8

const (
	noRole   role = iota
	selector      // it names an object
	label         // it names an object, a call or a client
	clock
)

// roles match names in lower case, without a namespace or separators.
var roles = [...]*regexp.Regexp{
	selector: regexp.MustCompile(`^(k|keys?|reg|register|obj|object|var|variable|path|table|bucket|namespace|collection|` +
		`item|row|account|doc|document|entity|resource)(id|name)?$`),
	label: regexp.MustCompile(`^(id|name)$`),
	clock: regexp.MustCompile(`^(t|ts|at|time|timestamp|walltime)([num]?s)?$`),
}

var separators = strings.NewReplacer("-", "", "_", "")

func roleOf(name string) role {
	name = separators.Replace(strings.ToLower(name[strings.LastIndex(name, "/")+1:]))
	for r := selector; r <= clock; r++ {
		if roles[r].MatchString(name) {
			return r
		}
	}
	return noRole
}

// maxNamed limits the fields that a remark names.
const maxNamed = 8

// otherField is a field that sunder does not interpret. Its value is valid until the next operation is read.
type otherField struct {
	name  string
	value []byte
}

// suspectField is such a field that has a role.
type suspectField struct {
	name, value string
	role        role
}

// otherFields summarizes such fields of all clients' operations.
type otherFields struct {
	named map[string]role
}

// add notes the fields of one operation, and returns those that have a role.
func (all *otherFields) add(fields []otherField) (suspects []suspectField) {
	for _, f := range fields {
		if isNil(f.value) || slices.Contains(describing, f.name) {
			continue
		}
		if all.named == nil {
			all.named = map[string]role{}
		}
		r, seen := all.named[f.name]
		if !seen {
			r = roleOf(f.name)
			if len(all.named) < maxNamed {
				all.named[f.name] = r
			}
		}
		if r != noRole {
			suspects = append(suspects, suspectField{f.name, string(f.value), r})
		}
	}
	return suspects
}

// selectingField returns a field that tells apart operations which would be read as using one object, or "".
func selectingField(ops []operation, keyed bool) string {
	first := map[[2]string]string{} // by field and key
	for _, o := range ops {
		for _, f := range o.suspects {
			key, _, pair := history.Pair(o.value)
			if !keyed {
				key = nil
			}
			if f.role != selector || keyed && !pair {
				continue
			}
			use := [2]string{f.name, string(key)}
			first[use] = cmp.Or(first[use], f.value)
			if first[use] != f.value {
				return f.name
			}
		}
	}
	if keyed || hasKeys(ops) {
		return ""
	}
	return objectLabel(ops)
}

// objectLabel returns a label that names neither calls nor clients, or "".
func objectLabel(ops []operation) string {
	labels, crashed := map[string]*labelUses{}, map[int]bool{}
	for _, o := range ops {
		crashed[o.process] = o.kind == history.Info
		for _, f := range o.suspects {
			if f.role != label || o.kind != history.Invoke {
				continue
			}
			l := labels[f.name]
			if l == nil {
				l = &labelUses{used: map[labelUse]bool{}, values: map[int]string{}, users: map[string]int{}}
				labels[f.name] = l
			}
			l.add(labelUse{o.process, f.value}, crashed)
			if l.notCalls && l.notClients && len(l.users) > 1 {
				return f.name
			}
		}
	}
	return ""
}

type labelUse struct {
	process int
	value   string
}

// labelUses rules out meanings of one label. A process does not repeat the name of a call. It does not change the name
// of its client, and passes it on only when it crashes.
type labelUses struct {
	used                 map[labelUse]bool
	values               map[int]string // by process: the last value
	users                map[string]int // by value: the last process
	notCalls, notClients bool
}

func (l *labelUses) add(u labelUse, crashed map[int]bool) {
	value, named := l.values[u.process]
	user, taken := l.users[u.value]
	l.notCalls = l.notCalls || l.used[u]
	l.notClients = l.notClients || named && value != u.value || taken && user != u.process && !crashed[user]
	l.used[u], l.values[u.process], l.users[u.value] = true, u.value, u.process
}

// remark names the ignored fields, if there are any.
func (all *otherFields) remark(h *history.History) {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(all.named)) {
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
