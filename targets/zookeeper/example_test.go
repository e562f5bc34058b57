package zookeeper_test

import (
	"fmt"
	"log"

	"github.com/sunder-dev/sunder/targets/zookeeper"
)

func ExampleNew() {
	target, err := zookeeper.New(zookeeper.Sync, []string{"snapCount=1000"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(target.Consistency, target.Config)
	// Output: sync [snapCount=1000]
}
