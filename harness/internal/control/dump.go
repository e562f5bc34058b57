package control

import (
	"context"
	"errors"
	"sync"

	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// StackDump is the result of [node.Dumper].
type StackDump struct {
	Text []byte
	Err  error
}

// DumpStacks asks all nodes for their stacks at once, in the way that the target says. Exits are not reported from then
// on: a dump may end its process, and others may exit because they have lost that one.
func (c *Cluster) DumpStacks(ctx context.Context) map[string]StackDump {
	for _, s := range c.byName {
		if s.running() { // an earlier exit must still be reported
			s.state.expectExit(true)
		}
	}
	var mu sync.Mutex
	dumps := map[string]StackDump{}
	_ = c.each(c.names, func(s *supervisor) error { // each dump has its own error
		text, err := c.dump(ctx, s)
		mu.Lock()
		defer mu.Unlock()
		dumps[s.name] = StackDump{text, err}
		return nil
	})
	return dumps
}

func (c *Cluster) dump(ctx context.Context, s *supervisor) (_ []byte, err error) {
	defer panics.AsError("the dump", &err)
	how, wanted := node.Dump{}, true
	if t, ok := c.Target.(target.StackDumper); ok {
		how, wanted = t.StackDump(c.Placement(s.name))
	}
	dumper, able := s.node.(node.Dumper)
	switch {
	case !wanted:
		return nil, errors.New("the target has turned dumps off")
	case !able:
		return nil, errors.New("the fleet cannot make dumps")
	}
	return dumper.Dump(ctx, how)
}

// LiveStacks asks nodes for their stacks without disturbing them.
func (c *Cluster) LiveStacks(ctx context.Context, names []string) (map[string][]byte, error) {
	return panics.Collect(names, func(name string) ([]byte, error) {
		dumper, ok := c.Node(name).(node.LiveDumper)
		if !ok {
			return nil, errors.New("the fleet cannot ask a running process for its stacks")
		}
		return dumper.LiveStacks(ctx)
	})
}
