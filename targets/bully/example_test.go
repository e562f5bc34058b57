package bully_test

import (
	"fmt"
	"log"

	"github.com/sunder-dev/sunder/targets/bully"
)

func ExampleNew() {
	target, err := bully.New(bully.RulesInvitation)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(target.Checkers())
	// Output: [leader:single]
}
