package sunder_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/targets/raft"
)

// The nodes of the built-in Raft are processes of this program, so its main or TestMain calls raft.ServeIfNode first.
func ExampleRun() {
	target, err := raft.New(nil)
	if err != nil {
		log.Fatal(err)
	}
	outcome, err := sunder.Run(context.Background(), harness.Test{Target: target, Nodes: 3, TimeLimit: 20 * time.Second})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(outcome.Verdict, outcome.Report)
}

func ExampleWithDefaults() {
	dir, err := os.MkdirTemp("", "run")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	target, err := raft.New(nil)
	if err != nil {
		log.Fatal(err)
	}
	test, err := sunder.WithDefaults(harness.Test{Target: target, Dir: dir})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(test.Nodes, test.Clients, test.About.Fleet, test.About.Workload, test.About.Nemesis)
	// Output: 5 30 local register random-faults
}
