package sim_test

import (
	"fmt"

	"github.com/sunder-dev/sunder/targets/raft/sim"
)

// To simulate your own Raft instead of the built-in one, set Options.New.
func ExampleRun() {
	violation := sim.Run(1, sim.Options{Nodes: 3, Steps: 500})
	fmt.Println(violation == nil)
	// Output: true
}
