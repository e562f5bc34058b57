package serial

import (
	"errors"

	"github.com/sunder-dev/sunder/checkers/internal/canonical"
)

type function uint8

const (
	opRead function = iota
	opWrite
	opAppend
)

// microOp is a micro-operation as the history has it.
type microOp struct {
	f     function
	key   canonical.ID
	value []byte // nil for a read written as ["r", key]
}

var errForm = errors.New(`it must be a list such as [["append",3,7],["r",4,[1,2]]] or [["w",3,7],["r",4,2]]`)

// parse appends the micro-operations of a transaction to ops.
func (t *Transactions) parse(text []byte, ops []microOp) ([]microOp, error) {
	s := canonical.Scan(text)
	if !s.Open() {
		return nil, errForm
	}
	for s.More() {
		if !s.Open() || !s.More() {
			return nil, errForm
		}
		var m microOp
		switch string(s.Value()) {
		case `"r"`, `":r"`:
			m.f = opRead
		case `"w"`, `":w"`:
			m.f = opWrite
		case `"append"`, `":append"`:
			m.f = opAppend
		default:
			return nil, errForm
		}
		if !s.More() {
			return nil, errForm
		}
		var err error
		if m.key, err = s.ID(&t.values); err != nil {
			return nil, err
		}
		if s.More() {
			m.value = s.Value()
			if s.More() {
				return nil, errForm
			}
		} else if m.f != opRead {
			return nil, errForm
		}
		ops = append(ops, m)
	}
	if !s.Done() {
		return nil, errForm
	}
	return ops, nil
}
