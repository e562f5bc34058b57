package control

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sunder-dev/sunder/harness/internal/lists"
)

// memberList tracks which nodes are members of the cluster.
type memberList struct {
	nodes    []string // members or not, in order
	onChange func(members []string)

	mu      sync.Mutex // serializes changes, so that onChange sees them in order
	current atomic.Pointer[[]string]
}

func newMemberList(nodes []string, onChange func(members []string)) *memberList {
	l := &memberList{nodes: nodes, onChange: onChange}
	l.current.Store(&nodes)
	return l
}

func (l *memberList) get() []string { return *l.current.Load() }

// update replaces the members with the result of change.
func (l *memberList) update(change func(members []string) []string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	wanted := change(l.get())
	if len(wanted) == 0 || len(lists.Without(wanted, l.nodes...)) > 0 {
		return fmt.Errorf("the members must be one or more of %v, got %v", l.nodes, wanted)
	}
	members := lists.Filter(l.nodes, func(n string) bool { return slices.Contains(wanted, n) })
	l.current.Store(&members)
	l.onChange(members)
	return nil
}
