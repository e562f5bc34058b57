package nemesis_test

import (
	"fmt"
	"log"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis"
)

// A nemesis only chooses faults, so it can be tried without a cluster.
func ExampleFamilies_Parse() {
	streams, err := nemesis.Default().Parse("partition:isolate@leader", 2*time.Second, time.Second)
	if err != nil {
		log.Fatal(err)
	}
	nodes := node.Names(3)
	view := fault.View{Nodes: nodes, Up: nodes, Leaders: []string{"n2"}}
	fault := streams[0].Nemesis.Next(rand.New(rand.NewPCG(1, 1)), view)
	fmt.Println(fault.Name(), fault.Nodes, len(fault.Deeds[0].Links), "links")
	// Output: partition:isolate [n2] 4 links
}

func ExampleFamilies_ParseSchedule() {
	schedule, err := nemesis.Default().ParseSchedule([]byte("faults: [at 5s isolate leader for 3s]"))
	if err != nil {
		log.Fatal(err)
	}
	fault := schedule.Faults[0]
	fmt.Println(time.Duration(fault.At), fault.Name(), time.Duration(fault.For))
	// Output: 5s partition:isolate@leader 3s
}
