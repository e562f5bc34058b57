package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// A step is one operation of a transaction, in the notation of Jepsen and Maelstrom: ["r",1,null] reads a key,
// ["w",1,7] sets it, and ["append",1,7] appends to its list. A transaction's steps are applied in order and atomically.
type step struct {
	f          string
	key, value json.RawMessage
}

const (
	stepRead   = "r"
	stepWrite  = "w"
	stepAppend = "append"
)

// parseTxn reads a transaction, a JSON array of steps.
func parseTxn(text string) ([]step, error) {
	var compact bytes.Buffer // transact recognizes an empty list by its length
	if err := json.Compact(&compact, []byte(text)); err != nil {
		return nil, err
	}
	var parts [][]json.RawMessage
	if err := json.Unmarshal(compact.Bytes(), &parts); err != nil {
		return nil, err
	}
	steps := make([]step, len(parts))
	for i, p := range parts {
		if len(p) != 3 {
			return nil, errors.New("a step must have a name, a key and a value")
		}
		if err := json.Unmarshal(p[0], &steps[i].f); err != nil {
			return nil, err
		}
		steps[i].key, steps[i].value = p[1], p[2]
		if f := steps[i].f; f != stepRead && f != stepWrite && f != stepAppend {
			return nil, fmt.Errorf("unknown step %q; choose from %s, %s and %s", f, stepRead, stepWrite, stepAppend)
		}
	}
	return steps, nil
}

// transact evaluates a transaction without applying it. It returns the transaction with its reads filled in, and the
// resulting writes. Values are JSON.
func (s *store) transact(steps []step) (done string, changed map[string]string) {
	changed = map[string]string{}
	words := make([]string, len(steps))
	for i, one := range steps {
		key := string(one.key)
		held, there := changed[key]
		if !there {
			held, there = s.Values[key]
		}
		value := string(one.value)
		switch {
		case one.f == stepRead && there:
			value = held
		case one.f == stepRead:
			value = "null"
		case one.f == stepWrite:
			changed[key] = value
		case there && len(held) > 2 && held[0] == '[':
			changed[key] = held[:len(held)-1] + "," + value + "]"
		default:
			changed[key] = "[" + value + "]"
		}
		words[i] = fmt.Sprintf("[%q,%s,%s]", one.f, key, value)
	}
	return "[" + strings.Join(words, ",") + "]", changed
}
