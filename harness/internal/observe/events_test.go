package observe

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
)

// Each trigger fires on its own event, and neither earlier nor on any other.
func TestTriggersFire(t *testing.T) {
	kill := fault.Fault{Family: "kill"}
	halves := fault.Fault{Family: "partition", Variant: "halves"}
	tells := map[string]func(e *Events){
		"leader-elected":           func(e *Events) { e.Elected() },
		"write-acknowledged:put":   func(e *Events) { e.Wrote("put") },
		"write-acknowledged:grant": func(e *Events) { e.Wrote("grant") },
		"logged:vote":              func(e *Events) { e.logged(history.StepVote) },
		"logged:sends-snapshot":    func(e *Events) { e.logged(history.StepSendsSnapshot) },
		"fault:kill":               func(e *Events) { e.Fault("one", kill, +1) },
		"fault:two":                func(e *Events) { e.Fault("two", fault.Fault{Family: "pause"}, +1) },
		"fault:partition:halves":   func(e *Events) { e.Fault("three", halves, +1) },
		"vote-granted:n1":          func(e *Events) { (&tap{events: e}).Granted("n1") },
		"vote-granted:n2":          func(e *Events) { (&tap{events: e}).Granted("n2") },
		"append-acknowledged":      func(e *Events) { (&tap{events: e}).Acknowledged("n1") },
		"commit-advanced":          func(e *Events) { (&tap{events: e}).Committed("n1") },
		"behind:100": func(e *Events) {
			e.status("n1", history.Status{Applied: 150})
			e.status("n2", history.Status{Applied: 50})
		},
	}
	for text := range tells {
		synctest.Test(t, func(t *testing.T) {
			trigger, err := fault.ParseTrigger(text + "/1s")
			require.NoError(t, err)
			e := NewEvents()
			start, fired := time.Now(), time.Duration(0)
			go func() {
				if e.Await(t.Context(), e.Snapshot(), trigger) {
					fired = time.Since(start)
				}
			}()
			for other, tell := range tells { // other events must not fire it
				if other != text {
					time.Sleep(time.Millisecond)
					tell(e)
				}
			}
			e.status("n1", history.Status{Applied: 149})
			synctest.Wait()
			require.Zero(t, fired, text)
			begun := time.Since(start)
			tells[text](e)
			time.Sleep(2 * time.Second)
			synctest.Wait()
			require.Equal(t, begun+time.Second, fired, text)
		})
	}
}

// A trigger ignores events from before the wait began, but fires on a state that still holds. A healed fault does not
// count.
func TestTriggersIgnorePastEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := NewEvents()
		e.Elected()
		e.Wrote("put")
		e.Fault("lane", fault.Fault{Family: "kill"}, +1)
		e.Fault("lane", fault.Fault{Family: "kill"}, -1)
		for _, text := range []string{"leader-elected", "write-acknowledged", "fault:kill", "fault:lane"} {
			trigger, err := fault.ParseTrigger(text)
			require.NoError(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			require.False(t, e.Await(ctx, e.Snapshot(), trigger), text)
			cancel()
		}
		e.Fault("lane", fault.Fault{Family: "kill"}, +1)
		require.True(t, e.Await(t.Context(), nil, fault.Trigger{Event: fault.InEffect, Fault: "kill"}))
	})
}
