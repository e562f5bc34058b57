package harness

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// MaxSpeed is the largest [Test].Speed.
const MaxSpeed = 10

// validateSpeed checks that all parts of a test support its speed.
func (t *Test) validateSpeed() error {
	if t.Speed < 0 || t.Speed > MaxSpeed {
		return fmt.Errorf("the speed must be from 1 to %d, got %d", MaxSpeed, t.Speed)
	}
	if t.Speed <= 1 {
		return nil
	}
	if _, ok := t.Target.(target.Accelerable); !ok {
		return errors.New("the target runs only at speed 1")
	}
	if slices.Contains(t.workloadNeeds(), capability.Lock) {
		return errors.New("the target's own locks and elections need speed 1, because its client library renews " +
			"sessions in real time")
	}
	if _, ok := t.Fleet.(node.Accelerator); t.Fleet != nil &&
		(!ok || !slices.Contains(t.Fleet.Can(), capability.NodeClock)) {
		return fmt.Errorf("speed %d needs the fleet netns or docker, and a server that sunder has built: %w", t.Speed,
			capability.ErrUnsupported)
	}
	return nil
}

// accelerate sets the speed of a valid test's target and fleet.
func (t *Test) accelerate(origin time.Time) {
	if t.Speed > 1 {
		t.Target.(target.Accelerable).SetSpeed(t.Speed)
		t.Fleet.(node.Accelerator).SetSpeed(t.Speed, origin)
	}
}
