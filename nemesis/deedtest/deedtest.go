// Package deedtest is a conformance test for fault actions (deeds), in the manner of testing/fstest. It checks that an
// action has the impact that it declares, and that healing undoes it. It is meant for users who add a fault: call
// [Test] once for each kind of action.
package deedtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// nodes are the members of the in-memory cluster.
var nodes = node.Names(5)

// Test calls [Check] for each of the actions, which are all of the given kind, and fails t on an error.
func Test(t *testing.T, kind fault.ActionKind, actions ...fault.Action) {
	t.Helper()
	require.NotEmpty(t, actions)
	for _, d := range actions {
		synctest.Test(t, func(t *testing.T) { require.NoError(t, Check(t.Context(), kind, d)) })
	}
}

// Check applies a fault action to an in-memory cluster of the nodes n1 to n5, and returns the first defect of its kind.
// Within a testing/synctest bubble it takes no real time.
func Check(ctx context.Context, kind fault.ActionKind, d fault.Action) error {
	if kind.About == "" || len(kind.Needs)+len(kind.Asks) == 0 {
		return errors.New("the kind must set About, and Needs or Asks")
	}
	impact, err := checkImpact(kind, d)
	if err != nil {
		return err
	}
	for _, c := range []struct {
		what     string
		mistakes harnesstest.Mistakes
		check    func(trial, context.Context) error
	}{
		{what: "done and undone", check: trial.once},
		{what: "done twice", check: trial.twice},
		{what: "on a fleet where it has no effect", mistakes: harnesstest.Mistakes{Inert: true}, check: trial.ignored},
		{what: "cut short", check: trial.cancelled},
	} {
		fake := harnesstest.New(c.mistakes)
		cluster := cluster.New(fake, fake, nodes, func(string) {})
		err := cluster.Launch(ctx, 1, func(string) io.Writer { return io.Discard })
		if err == nil {
			err = c.check(trial{kind, d, impact, cluster, fake}, ctx)
		}
		_ = cluster.Close() // an in-memory cluster cannot leak anything
		if err != nil {
			return fmt.Errorf("%s: %w", c.what, err)
		}
	}
	return nil
}

// checkImpact checks that kind.Impact is deterministic and rejects invalid actions, and returns the impact of d.
func checkImpact(kind fault.ActionKind, d fault.Action) (history.Impact, error) {
	impact, err := kind.Impact(d)
	if err != nil {
		return impact, fmt.Errorf("the action is rejected by Impact: %w", err)
	}
	text, err := json.Marshal(d)
	if err != nil {
		return impact, err
	}
	var read fault.Action
	if err := json.Unmarshal(text, &read); err != nil {
		return impact, err
	}
	again, err := kind.Impact(read)
	if err != nil || !reflect.DeepEqual(impact, again) {
		return impact, fmt.Errorf("the impact is %v, but %v (%w) after a JSON round trip", impact, again, err)
	}
	// None of these outlasts the action.
	impact.Past = false
	impact.Transfer = false
	impact.Held = false
	switch nothing := reflect.DeepEqual(impact, history.Impact{}); {
	case kind.Operation && !nothing:
		return impact, fmt.Errorf("an operation must have no impact, got %+v", impact)
	case nothing && !kind.Operation:
		return impact, errors.New("the action declares no impact and is not an operation")
	}
	odd := d
	odd.With = json.RawMessage(`{"no such setting":1}`)
	if _, err := kind.Impact(odd); err == nil {
		return impact, errors.New("an unknown setting is accepted")
	}
	if _, err := kind.Impact(fault.Action{Kind: d.Kind, With: d.With}); err == nil {
		return impact, errors.New("an action without nodes or links is accepted")
	}
	return impact, nil
}

// A trial is an action, its declared impact, and a fresh in-memory cluster to apply it to.
type trial struct {
	kind    fault.ActionKind
	action  fault.Action
	impact  history.Impact
	cluster *cluster.Cluster
	fake    *harnesstest.Fake
}

// seen measures the impact on a cluster from outside, without any knowledge of the fault.
func seen(ctx context.Context, c *cluster.Cluster, fake *harnesstest.Fake) (impact history.Impact) {
	ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	impact.Disk, impact.Clock = append(fake.Wiped(), fake.Slow()...), fake.Bent()
	impact.ReadOnly = fake.ReadOnly()
	for _, n := range nodes {
		to, back := node.Link{From: history.Clients, To: n}, node.Link{From: n, To: history.Clients}
		if fake.State(to).Drop || fake.State(back).Drop { // a client cannot tell whether it is also down
			impact.Stranded = append(impact.Stranded, n)
		} else if _, err := fake.Status(ctx, c.Node(n)); err != nil {
			impact.Down = append(impact.Down, n)
		}
		if v, err := fake.VersionOf(ctx, c.Node(n)); err == nil && v != "" {
			impact.Version = append(impact.Version, n)
		}
	}
	links := make(map[node.Link][]node.Impairment)
	for range 40 { // sample repeatedly, to detect flapping links
		for _, n := range nodes {
			for _, to := range nodes {
				l := node.Link{From: n, To: to}
				links[l] = append(links[l], fake.State(l))
			}
		}
		<-time.After(23 * time.Millisecond)
	}
	for l, states := range links {
		cut := slices.DeleteFunc(slices.Clone(states), func(i node.Impairment) bool { return !i.Drop && !i.Hold })
		switch i := states[len(states)-1]; {
		case len(cut) == len(states):
			impact.Cut = append(impact.Cut, l)
		case len(cut) > 0, i.Loss > 0, i.Corrupt > 0, i.Rate > 0, i.HoldConnection > 0, i.ResetConnection > 0:
			impact.Lossy = append(impact.Lossy, l)
		case i.Delay > 0:
			impact.Slow = append(impact.Slow, l)
		case i.Reorder > 0, i.Duplicate > 0:
			impact.Garbled = append(impact.Garbled, l)
		}
	}
	return impact
}

// same reports whether two impacts are equal, ignoring order.
func same(a, b history.Impact) bool {
	// The errors of such a node may be over by the time that they are confirmed.
	erring := func(n string) bool { return slices.Contains(a.Erring, n) || slices.Contains(b.Erring, n) }
	a.Disk = slices.DeleteFunc(slices.Clone(a.Disk), erring)
	b.Disk = slices.DeleteFunc(slices.Clone(b.Disk), erring)
	return equal(a.Down, b.Down) && equal(a.Stranded, b.Stranded) && equal(a.Disk, b.Disk) && equal(a.Clock, b.Clock) &&
		equal(a.Cut, b.Cut) && equal(a.Lossy, b.Lossy) && equal(a.Slow, b.Slow) &&
		equal(a.Garbled, b.Garbled) && equal(a.Version, b.Version) && a.ReadOnly == b.ReadOnly
}

func equal[T comparable](a, b []T) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(x T) bool { return !slices.Contains(b, x) })
}

// heal heals the last fault, and checks that no impact is left.
func (t trial) heal(ctx context.Context, in *fault.Injection, what string) error {
	if err := in.Heal(ctx); err != nil {
		return fmt.Errorf("healing failed: %w", err)
	}
	if left := seen(ctx, t.cluster, t.fake); !same(left, history.Impact{}) {
		return fmt.Errorf("healing %s leaves %+v", what, left)
	}
	return nil
}

// once applies the action, compares the observed impact with the declared one, and heals it.
func (t trial) once(ctx context.Context) error {
	in := t.cluster.NewInjection()
	if err := t.kind.Do(ctx, in, t.action); err != nil {
		return fmt.Errorf("the action failed: %w", err)
	}
	if evidence, err := in.Evidence(); err != nil || string(evidence) == "{}" {
		return fmt.Errorf("the action recorded no evidence (%w)", err)
	}
	if now := seen(ctx, t.cluster, t.fake); !same(now, t.impact) {
		return fmt.Errorf("the declared impact is %+v, but the observed one is %+v", t.impact, now)
	}
	return t.heal(ctx, in, "it")
}

// twice applies the action in two overlapping faults. Its impact must last until both are healed.
func (t trial) twice(ctx context.Context) error {
	first, second := t.cluster.NewInjection(), t.cluster.NewInjection()
	if err := t.kind.Do(ctx, first, t.action); err != nil {
		return err
	}
	_ = t.kind.Do(ctx, second, t.action) // it may report that there was nothing left to do
	if err := first.Heal(ctx); err != nil {
		return err
	}
	if now := seen(ctx, t.cluster, t.fake); !same(now, t.impact) {
		return fmt.Errorf("after healing the first of two faults, the impact is %+v, want %+v", now, t.impact)
	}
	return t.heal(ctx, second, "both")
}

// ignored applies the action to a fleet that ignores it. The action must not report success.
func (t trial) ignored(ctx context.Context) error {
	in := t.cluster.NewInjection()
	if err := t.kind.Do(ctx, in, t.action); err == nil {
		return errors.New("the action reported success without any effect")
	}
	_ = in.Heal(ctx) // there is nothing to heal
	return nil
}

// cancelled cancels the action and then heals it. Any partial effect must be undone.
func (t trial) cancelled(ctx context.Context) error {
	in := t.cluster.NewInjection()
	short, cancel := context.WithCancel(ctx)
	cancel()
	_ = t.kind.Do(short, in, t.action) // it may or may not take effect
	return t.heal(ctx, in, "the cancelled action")
}
