package control

import (
	"encoding/json"
	"fmt"
	"sync"
)

// evidence collects the observations that show whether a fault took effect.
type evidence struct {
	mu           sync.Mutex
	facts        map[string]any
	action       int  // the index of the fault's current action
	acted        bool // some action had an effect, or may have
	idle         bool // some action certainly had none
	degradedTo   string
	acknowledged bool                               // see [history.FaultEvent].Acknowledged
	pinned       map[int]map[string]json.RawMessage // see [history.FaultEvent].Pinned
}

// note records an observation. For each action of a fault but the first, it adds the action's number to the key.
func (e *evidence) note(key string, value any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.action > 0 {
		key = fmt.Sprintf("%s_%d", key, e.action+1)
	}
	e.facts[key] = value
}

// noteEffect records an observation, and whether the current action may have had an effect.
func (e *evidence) noteEffect(key string, value any, acted bool) {
	e.note(key, value)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.acted, e.idle = e.acted || acted, e.idle || !acted
}

func (e *evidence) degrade(to string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.degradedTo = to
}

// pin adds a setting to the current action for a replay.
func (e *evidence) pin(setting string, value json.RawMessage) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.pinned == nil {
		e.pinned = map[int]map[string]json.RawMessage{}
	}
	if e.pinned[e.action] == nil {
		e.pinned[e.action] = map[string]json.RawMessage{}
	}
	e.pinned[e.action][setting] = value
}
