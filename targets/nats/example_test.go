package nats_test

import (
	"fmt"
	"log"

	"github.com/sunder-dev/sunder/targets/nats"
)

func ExampleNew() {
	target, err := nats.New(nats.DefaultVersion, "always")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(target.Checkers())
	// Output: [leader state]
}
