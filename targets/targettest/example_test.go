package targettest_test

import (
	"context"
	"fmt"

	"github.com/sunder-dev/sunder/targets/raft"
	"github.com/sunder-dev/sunder/targets/targettest"
)

// Without a fleet, Check makes only the checks that need no running system.
func ExampleCheck() {
	fmt.Println(targettest.Check(context.Background(), targettest.Config{Target: &raft.Target{}}))
	// Output: <nil>
}
