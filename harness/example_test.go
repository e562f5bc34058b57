package harness_test

import (
	"context"
	"fmt"
	"io"
	"log"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
)

// A fault action holds nodes in a state. Two faults that overlap pause the node once, and it resumes when both are
// healed.
func ExampleInjection_Hold() {
	ctx := context.Background()
	fake := harnesstest.New(harnesstest.Mistakes{}) // a target and a fleet in memory
	cluster := cluster.New(fake, fake, node.Names(3), func(string) {})
	defer cluster.Close()
	if err := cluster.Launch(ctx, 1, func(string) io.Writer { return io.Discard }); err != nil {
		log.Fatal(err)
	}
	paused := node.State{
		Name: "paused", OfProcess: true,
		Enter: func(ctx context.Context, n node.Node) error { return n.Pause(ctx) },
		Leave: func(ctx context.Context, n node.Node) error { return n.Resume(ctx) },
	}

	first, second := cluster.NewInjection(), cluster.NewInjection()
	fmt.Println(first.Hold(ctx, paused, "n2"), cluster.View(ctx).Up)
	fmt.Println(second.Hold(ctx, paused, "n2", "n3"), cluster.View(ctx).Up)
	fmt.Println(second.Heal(ctx), cluster.View(ctx).Up)
	fmt.Println(first.Heal(ctx), cluster.View(ctx).Up)
	// Output:
	// <nil> [n1 n3]
	// <nil> [n1]
	// <nil> [n1 n3]
	// <nil> [n1 n2 n3]
}

func ExampleParseTrigger() {
	trigger, err := fault.ParseTrigger("behind:5000/300ms")
	fmt.Println(trigger.Event, trigger.Entries, trigger.After, err)
	// Output: behind 5000 300ms <nil>
}
