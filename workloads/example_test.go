package workloads_test

import (
	"fmt"
	"log"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/workloads"
)

// Without compare-and-set in its mix, the workload register also runs on targets that can only read and write.
func ExampleWithoutCAS() {
	options := workloads.DefaultRegister()
	options.Mix = workloads.WithoutCAS()
	w, err := workloads.NewRegister(options)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(options.Mix, slices.Contains(w.Needs(), capability.CAS))
	// Output: read=50,write=50 false
}
