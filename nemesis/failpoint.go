package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/history"
)

// The shapes of faults at failpoints.
const (
	crashShape = "crash"
	stallShape = "stall"
	errorShape = "error"
)

// failpoints stops processes at places in their code where something is half done, and where another part of the
// process, or the next process, finds it in that state. A kill at a random moment hardly ever hits such a place.
var failpoints = Family{
	About:  "crash, stall or return an error at a failpoint in the server's code",
	Shapes: []string{crashShape, stallShape, errorShape},
	Detail: checkPoint,
	Aims:   aims,
	Weight: 3,
	Deeds: harness.Deeds{
		"crash-at": {
			About: "kill nodes when they reach a failpoint, and restart them",
			Needs: []harness.Capability{harness.NodeKill, harness.NodeFailpoint},
			Asks:  []harness.Capability{harness.Failpoints},
			Takes: func(d harness.Deed) (history.Takes, error) {
				return takenAt[pointSettings](d, history.Takes{Down: d.Nodes})
			},
			Do: withSettings(crashAt),
		},
		"stall-at": {
			About:     "hold the first goroutine that reaches a failpoint for a while",
			Needs:     []harness.Capability{harness.NodeFailpoint},
			Asks:      []harness.Capability{harness.Failpoints},
			Operation: true, // it is over by itself
			Takes: func(d harness.Deed) (history.Takes, error) {
				if s, err := onNodes[pointSettings](d); err == nil && s.For == 0 {
					return history.Takes{}, errors.New(`it needs "for": how long the goroutine is held`)
				}
				return takenAt[pointSettings](d, history.Takes{})
			},
			Do: withSettings(stallAt),
		},
		"fail-at": {
			About: "return an error at a failpoint, then kill and restart the nodes",
			Needs: []harness.Capability{harness.NodeKill, harness.NodeFailpoint},
			Asks:  []harness.Capability{harness.Failpoints},
			Takes: func(d harness.Deed) (history.Takes, error) { // these are errors of storage, at which a server may exit
				return takenAt[pointSettings](d, history.Takes{Down: d.Nodes, Disk: d.Nodes})
			},
			Do: withSettings(failAt),
		},
	},
	New: func(shape, aim string) harness.Nemesis {
		shape, detail, _ := strings.Cut(shape, ":")
		return aimFunc(func(r *rand.Rand, v harness.View) *harness.Fault {
			// Errors are never drawn: many releases have no failpoint that can return one.
			shape, aim := draw(r, shape, []string{crashShape, stallShape}), draw(r, aim, aims)
			deed := map[string]string{crashShape: "crash-at", stallShape: "stall-at", errorShape: "fail-at"}[shape]
			return hitWith("failpoint", shape, aim, up(v, targets(r, v, aim)), deed, drawPoint(r, v, shape, detail))
		})
	},
}

// failpointPower is a power failure at a failpoint, such as between two writes of which only one is synced. It is a
// family of its own because it needs disks, which other faults at failpoints do without.
var failpointPower = Family{
	About:  "simulate a power failure at a failpoint in the server's code",
	Shapes: []string{lostShape, tornShape},
	Detail: checkPoint,
	Aims:   aims,
	Deeds: harness.Deeds{"lose-power-at": {
		About: "kill nodes when they reach a failpoint, and drop their unsynced writes",
		Needs: []harness.Capability{harness.NodeKill, harness.NodeFailpoint, harness.NodeDisk},
		Asks:  []harness.Capability{harness.Failpoints},
		Takes: func(d harness.Deed) (history.Takes, error) {
			return takenAt[pointPowerSettings](d, history.Takes{Down: d.Nodes})
		},
		Do: withSettings(func(ctx context.Context, in *harness.Injection, nodes []string, s pointPowerSettings) error {
			if err := crashAt(ctx, in, nodes, s.pointSettings); err != nil {
				return err
			}
			return loseUnsynced(in, nodes, s.Torn)
		}),
	}},
	New: func(shape, aim string) harness.Nemesis {
		shape, detail, _ := strings.Cut(shape, ":")
		return aimFunc(func(r *rand.Rand, v harness.View) *harness.Fault {
			shape, aim := draw(r, shape, []string{lostShape, tornShape}), draw(r, aim, aims)
			settings := pointPowerSettings{drawPoint(r, v, crashShape, detail), drawPower(r, shape)}
			return hitWith("failpoint-power", shape, aim, up(v, targets(r, v, aim)), "lose-power-at", settings)
		})
	},
}

type pointSettings struct {
	// Point is the name of a failpoint. Without one, failpoints are drawn by the seed Draw; Rare prefers those that the
	// process seldom passes.
	Point string `json:"point,omitempty"`
	Draw  uint64 `json:"draw,omitempty"`
	Rare  bool   `json:"rare,omitempty"`
	// Applying prefers the goroutine that applies a committed entry.
	Applying bool `json:"applying,omitempty"`
	// During are operations that a node is asked for until it has reached the failpoint.
	During []harness.Capability `json:"during,omitempty"`
	// For is how long the rest of the process runs on, until the goroutine resumes or the process is killed.
	For harness.Time `json:"for,omitempty"`
}

type pointPowerSettings struct {
	pointSettings
	powerSettings
}

// maintenance are the operations during which a node can be caught.
var maintenance = []harness.Capability{harness.Compact, harness.Defragment, harness.SaveSnapshot}

// mostStall is the most that For may be. With namedWait, it fits into the time that a fault has to come into force.
const mostStall = 4 * time.Second

// takes checks the settings, and returns what they take beside the deed itself.
func (s pointSettings) takes() (history.Takes, error) {
	if s.For < 0 || s.For > harness.Time(mostStall) {
		return history.Takes{}, fmt.Errorf("for %v: from 0s to %v", time.Duration(s.For), mostStall)
	}
	if unknown := harness.Missing(s.During, maintenance); len(unknown) > 0 {
		return history.Takes{}, fmt.Errorf("during %v: known are %v", unknown, maintenance)
	}
	return history.Takes{Past: slices.Contains(s.During, harness.Compact)}, nil
}

// takenAt checks a deed at failpoints, and adds what its settings take to what it always takes.
func takenAt[S interface{ takes() (history.Takes, error) }](
	d harness.Deed, always history.Takes,
) (history.Takes, error) {
	s, err := onNodes[S](d)
	if err != nil {
		return history.Takes{}, err
	}
	more, err := s.takes()
	return always.And(more), err
}

// parsePoint reads what may follow a shape: "raftBeforeSave", or "raftBeforeSave:300ms" with the setting For.
func parsePoint(detail string) (s pointSettings, err error) {
	name, text, timed := strings.Cut(detail, ":")
	if name == "" {
		return s, errors.New("the name of a failpoint is missing")
	}
	if s.Point = name; !timed {
		return s, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 || d > mostStall {
		return s, fmt.Errorf("%q is no time above 0s and up to %v", text, mostStall)
	}
	s.For = harness.Time(d)
	return s, nil
}

func checkPoint(detail string) error {
	_, err := parsePoint(detail)
	return err
}

// drawPoint draws the settings of a fault, as far as the detail, which may be empty, does not give them.
func drawPoint(r *rand.Rand, v harness.View, shape, detail string) pointSettings {
	able := harness.Missing(maintenance, harness.Missing(maintenance, v.Can))
	s, _ := parsePoint(detail) // it was checked
	if s.Point != "" {
		s.During = able
	} else {
		s.Draw, s.Rare = 1+uint64(r.Uint32()), r.IntN(4) == 0
		s.Applying = !s.Rare && r.IntN(3) > 0
		if s.Rare && len(able) > 0 && r.IntN(3) > 0 {
			s.During = []harness.Capability{able[r.IntN(len(able))]}
		}
	}
	// Most crashes come a little late, so that other goroutines can store or send what is half done.
	if s.For == 0 && (shape != crashShape || r.IntN(5) > 0) {
		s.For = harness.Time(time.Duration(logUniform(r, 50, 600)) * time.Millisecond)
	}
	return s
}

// crashAt kills nodes while they are held at failpoints.
func crashAt(ctx context.Context, in *harness.Injection, nodes []string, s pointSettings) error {
	const untilKilled = pointWait + time.Second // other nodes are waited for
	t := newTrapper(in, nodes, s, failpoint.Trap{Stall: time.Duration(s.For) + untilKilled})
	if missed := t.catchAll(ctx); missed != nil {
		if err := t.settleForKill(missed); err != nil {
			return err
		}
		return in.Hold(ctx, killed, nodes...)
	}
	linger(ctx, time.Duration(s.For))
	if err := in.Hold(ctx, killed, nodes...); !errors.Is(err, harness.ErrDownAlready) {
		return err
	}
	return nil // another fault has killed them at the failpoint
}

// stallAt holds nodes at failpoints, and returns when they resume.
func stallAt(ctx context.Context, in *harness.Injection, nodes []string, s pointSettings) error {
	if err := newTrapper(in, nodes, s, failpoint.Trap{Stall: time.Duration(s.For)}).catchAll(ctx); err != nil {
		return err
	}
	linger(ctx, time.Duration(s.For))
	return nil
}

// failAt lets failpoints return an error. The nodes count as killed from the start, because they may exit at it.
func failAt(ctx context.Context, in *harness.Injection, nodes []string, s pointSettings) error {
	t, failed := newTrapper(in, nodes, s, failpoint.Trap{Fail: true}), killed
	waiting, giveUp := context.WithCancel(ctx)
	defer giveUp()
	failed.Enter = func(ctx context.Context, n harness.Node) error {
		if t.catch(waiting, n, giveUp) {
			linger(ctx, time.Duration(s.For))
		}
		return killed.Enter(ctx, n)
	}
	if err := in.Hold(ctx, failed, nodes...); err != nil {
		return err
	}
	return t.settleForKill(t.record())
}
