package searchbench

import (
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/cli"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/consul"
	"github.com/sunder-dev/sunder/targets/etcd"
)

// ownBugs has the bugs that only this benchmark has, by server.
var ownBugs = map[string][]target.Bug{"etcd": etcdBugs(), "consul": consulBugs()}

// newBug returns a bug. In its edits, SWITCH stands for the call that asks whether it is on, and logs its trigger.
func newBug(name, about string, edits ...programs.Edit) target.Bug {
	for i := range edits {
		edits[i].New = strings.ReplaceAll(edits[i].New, "SWITCH", fmt.Sprintf("sunderSwitch(%q)", name))
	}
	return target.Bug{Name: name, Layer: "server", About: about, NotByDefault: true, Edits: edits}
}

func editorOf(module string) func(file, from, to string) programs.Edit {
	return func(file, from, to string) programs.Edit {
		return programs.Edit{Module: module, File: file, Old: from, New: to}
	}
}

// The sets of bugs, each of which has a figure of its own.
const (
	// hard are those of [targetset.Bug.InBenchmark] and of [ownBugs].
	hard = "hard"
	// ordinary are the other planted bugs. Default runs find most, and a search must not lose them.
	ordinary = "ordinary"
)

// alsoHard was planted to tune the search. The author of [ownBugs] wrote the same edit, without knowing it.
const alsoHard = "consul-wait-outlives-store"

// harmless is in no set. Its only effect is that the sender of a rejected snapshot gets no answer, on a connection that
// is closed anyway. If the answer was an error, the sender retries as it would have. If it was a later term, the sender
// is a deposed leader, which commits nothing, confirms no read, and steps down when its successor reaches it.
const harmless = "consul-snapshot-left-unread"

// bugsOf returns the names of a set of a server's bugs.
func bugsOf(server, set string) (names []string) {
	for _, b := range catalogue().Targets[server].Bugs {
		isHard := targetset.Bug{Bug: b}.InBenchmark() || b.Name == alsoHard
		if isHard == (set == hard) && b.Name != harmless {
			names = append(names, b.Name)
		}
	}
	return slices.Sorted(slices.Values(names))
}

// catalogue returns sunder's catalogue with [ownBugs].
func catalogue() cli.Catalogue {
	c := cli.Default()
	for server, bugs := range ownBugs {
		c.Targets[server] = withBugs(c.Targets[server], bugs)
	}
	return c
}

// withBugs returns an entry with more bugs. Its target knows only the released ones, so a wrapper sets the switches.
func withBugs(e target.Entry, more []target.Bug) target.Entry {
	e.Bugs = slices.Concat(e.Bugs, more)
	declare := e.New
	e.New = func(flags *flag.FlagSet) func(target.Config) (target.Target, error) {
		newTarget := declare(flags)
		return func(c target.Config) (target.Target, error) {
			switches, err := target.SwitchOn(e.Bugs, c.Bugs)
			if err != nil {
				return nil, err
			}
			c.Bugs = nil
			t, err := newTarget(c)
			if err != nil {
				return nil, err
			}
			if t, ok := t.(*etcd.Target); ok {
				return switchedEtcd{t, switches}, nil
			}
			return switchedConsul{t.(*consul.Target), switches}, nil
		}
	}
	return e
}

// The wrappers embed the concrete targets, to keep their optional interfaces.
type (
	switchedEtcd struct {
		*etcd.Target
		switches []string
	}
	switchedConsul struct {
		*consul.Target
		switches []string
	}
)

func (t switchedEtcd) Spec(p node.Placement) node.Spec { return withEnv(t.Target.Spec(p), t.switches) }
func (t switchedConsul) Spec(p node.Placement) node.Spec {
	return withEnv(t.Target.Spec(p), t.switches)
}

func withEnv(s node.Spec, env []string) node.Spec {
	s.Env = slices.Concat(s.Env, env)
	return s
}
