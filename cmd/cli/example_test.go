package cli_test

import (
	"context"
	"flag"
	"fmt"
	"os"

	"github.com/sunder-dev/sunder/cmd/cli"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads"
)

// A custom binary adds its entries to the catalogue, and keeps all commands and flags.
func ExampleMain() {
	catalogue := cli.Default()
	catalogue.Workloads["small-sets"] = workload.Entry{
		About: "sets that are replaced after 10 calls",
		New: func(*flag.FlagSet) func(seed uint64) (workload.Workload, error) {
			return func(uint64) (workload.Workload, error) { return workloads.NewSet(10) }
		},
	}
	cli.Main(catalogue)
}

func ExampleExecute() {
	code := cli.Execute(context.Background(), cli.Default(), []string{"run", "--target", "etdc"}, os.Stdout, os.Stdout)
	fmt.Println("exit code", code)
	// Output:
	// sunder: --target: unknown target "etdc"; did you mean etcd?
	// See 'sunder run --help'.
	// exit code 254
}
