package etcd_test

import (
	"fmt"
	"log"

	"github.com/sunder-dev/sunder/targets/etcd"
)

func ExampleNew() {
	target, err := etcd.New(etcd.DefaultVersion, false, []string{"--election-timeout=500"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(target.Timing().Election)
	// Output: 500ms
}
