package raft_test

import (
	"fmt"
	"log"

	"github.com/sunder-dev/sunder/targets/raft"
)

// A program that runs this target must also call ServeIfNode first in main or TestMain.
func ExampleNew() {
	target, err := raft.New(map[string]string{"election-timeout": "300ms"}, "stale-read")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(target.Flags, target.Timing().Election)
	// Output: [--election-timeout=300ms --bug stale-read] 300ms
}
