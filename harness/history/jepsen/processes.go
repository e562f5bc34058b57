package jepsen

import (
	"errors"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// processes assigns numbers to clients that have names.
type processes map[string]int

// firstNamed is the first number for a named process. A process number this large is treated as a name.
const firstNamed = 1 << 24

// number returns the number of a process, or false if it is the nemesis. "1" and 1 are two processes.
func (p *processes) number(name string) (int, bool) {
	if strings.TrimPrefix(strings.Trim(name, `"`), ":") == "nemesis" {
		return 0, false
	}
	if n, err := strconv.Atoi(name); err == nil && n >= 0 && n < firstNamed && strconv.Itoa(n) == name {
		return n, true
	}
	if *p == nil {
		*p = make(processes)
	}
	n, ok := (*p)[name]
	if !ok {
		n = firstNamed + len(*p)
		(*p)[name] = n
	}
	return n, true
}

// noProcess is the process of an operation that names none.
const noProcess = -1

// of is number for a JSON value, which may be missing.
func (p *processes) of(value []byte) (int, bool) {
	if isNil(value) {
		return noProcess, true
	}
	return p.number(string(value))
}

// names returns the names by number, as the history spells them: "beta" with its quotes, :beta without.
func (p processes) names() map[int]string {
	names := make(map[int]string, len(p))
	for name, n := range p {
		if strings.HasPrefix(name, `":`) {
			name = strings.Trim(name, `"`)
		}
		names[n] = name
	}
	return names
}

// assignProcesses pairs invocations and completions in a history that names no process. That is unambiguous only if
// its calls do not overlap. Each call gets a process of its own, because nothing says that one client made them all.
// An error comes with the operation at fault.
func assignProcesses(ops []operation) (*operation, error) {
	anonymous := len(ops) > 0 && ops[0].process == noProcess
	calls := 0
	for i := range ops {
		o := &ops[i]
		switch {
		case anonymous != (o.process == noProcess):
			if anonymous {
				o = &ops[0]
			}
			return o, errors.New("an operation has no :process, but others have one")
		case !anonymous:
			continue
		case o.kind != history.Invoke:
		case i > 0 && ops[i-1].kind == history.Invoke:
			return o, errors.New("an operation has no :process and overlaps another, so their completions are ambiguous")
		default:
			calls++
		}
		o.process = max(calls-1, 0)
	}
	return nil, nil
}
