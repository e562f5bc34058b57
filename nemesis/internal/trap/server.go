package trap

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// A server is the process of a node, with its failpoints. Each node is asked, because members may run other versions.
type server struct {
	node.FailpointSetter
	name   string
	points points
}

// open lists the failpoints of a node. It checks the names with [points.requireStatements].
func open(ctx context.Context, n node.Node, names ...string) (server, error) {
	setter, ok := n.(node.FailpointSetter)
	if !ok {
		return server{}, fmt.Errorf("this fleet cannot stop nodes at failpoints: %w", capability.ErrUnsupported)
	}
	all, err := setter.Failpoints(ctx)
	if err != nil {
		return server{}, err
	}
	return server{setter, n.Name(), all}, points(all).requireStatements(names...)
}

// awaitOpen is like open, for a process that may be starting.
func awaitOpen(ctx context.Context, n node.Node, names ...string) (server, error) {
	const retryInterval = 2 * time.Millisecond // the process passes its first failpoints soon
	s, err := open(ctx, n, names...)
	for err != nil && !isPermanent(err) && wait.Sleep(ctx, retryInterval) {
		s, err = open(ctx, n, names...)
	}
	return s, err
}

var errNoStatement = errors.New("the server has no failpoint at that statement")

// isPermanent reports whether an error would recur with any trap of the action.
func isPermanent(err error) bool {
	return errors.Is(err, errNoStatement) || errors.Is(err, capability.ErrUnsupported)
}

// setAndWait sets a trap until ctx ends, and returns its catch.
func (s server) setAndWait(ctx context.Context, t failpoint.Trap) (catch, error) {
	awaitHit, err := s.SetTrap(ctx, t)
	if err != nil {
		return catch{}, err
	}
	return s.catchOf(awaitHit)
}

// catchOf waits for the catch of a trap that is set.
func (s server) catchOf(awaitHit func() (string, error)) (catch, error) {
	name, err := awaitHit()
	place := failpoint.Point{Name: name}
	if listed := s.points.among(name); len(listed) > 0 {
		place = listed[0]
	}
	return catch{s.name, place}, err
}

// points are the failpoints of a server.
type points []failpoint.Point

func (all points) filter(keep func(failpoint.Point) bool) points {
	return slices.DeleteFunc(slices.Clone(all), func(p failpoint.Point) bool { return !keep(p) })
}

// among returns the failpoints that have one of some names. The numbered names of earlier releases count too.
func (all points) among(names ...string) points {
	return all.filter(func(p failpoint.Point) bool {
		return slices.Contains(names, p.Name) || p.Numbered != "" && slices.Contains(names, p.Numbered)
	})
}

func (all points) names() (names []string) {
	for _, p := range all {
		names = append(names, p.Name)
	}
	return names
}

// requireStatements fails if a name of the form "function~statement" matches no failpoint. It ignores other names.
func (all points) requireStatements(names ...string) error {
	for _, name := range names {
		function, _, ofStatement := strings.Cut(name, "~")
		inFunction := all.filter(func(p failpoint.Point) bool { return strings.HasPrefix(p.Name, function+"~") })
		if ofStatement && len(inFunction.among(name)) == 0 {
			return fmt.Errorf("%q: %w; its function has %s", name, errNoStatement, inFunction.list())
		}
	}
	return nil
}

// list returns the names for a message.
func (all points) list() string { return cmp.Or(strings.Join(all.names(), ", "), "none") }

// byAuthors reports whether the server's authors placed the failpoint, which suggests that the place matters. The names
// of generated failpoints start with their package.
func byAuthors(p failpoint.Point) bool { return !strings.Contains(p.Name, ".") }

// A catch is a goroutine of a node at a place.
type catch struct {
	node  string
	place failpoint.Point
}

// These are keys of stored evidence and settings.
const noCatchEvidence, caughtSetting = "did_not_stand", "caught"

// recordSources adds the files, lines and numbered names of places to the evidence.
func recordSources(in *fault.Injection, catches []catch) {
	sources := map[string]map[string]string{} // by node and place
	numbered := map[string]string{}
	for _, c := range catches {
		if c.place.Source == "" {
			continue
		}
		if sources[c.node] == nil {
			sources[c.node] = map[string]string{}
		}
		sources[c.node][c.place.Name] = c.place.Source
		if c.place.Numbered != "" {
			numbered[c.place.Name] = c.place.Numbered
		}
	}

	if len(sources) > 0 {
		in.Saw("failpoint_sources", sources)
	}
	if len(numbered) > 0 {
		in.Saw("failpoint_numbers", numbered)
	}
}

// pin adds a setting to the action in the run's schedule.
func pin[T any](in *fault.Injection, setting string, value T) {
	text, _ := json.Marshal(value) // strings and durations always marshal
	in.Pin(setting, text)
}
