package deedtest_test

import (
	"context"
	"fmt"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/nemesis/deedtest"
)

// An action that declares the impact of a kill but does nothing fails the check.
func ExampleCheck() {
	kind := nemesis.Default().Deeds()["kill"]
	kind.Do = func(_ context.Context, in *fault.Injection, d fault.Action) error {
		in.Saw("killed", d.Nodes)
		return nil
	}
	err := deedtest.Check(context.Background(), kind, fault.Action{Kind: "kill", Nodes: []string{"n1"}})
	fmt.Println(err != nil)
	// Output: true
}
