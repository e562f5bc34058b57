package paxos_test

import (
	"fmt"
	"log"

	"github.com/sunder-dev/sunder/targets/paxos"
)

func ExampleNew() {
	target, err := paxos.New(paxos.Multi, "paxos-own-value")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(target.Command, target.Args)
	// Output: paxosd [--bug paxos-own-value]
}
