// Command mysunder is sunder with a custom target, workload and checker. The same program also runs the target's
// members.
package main

import (
	"log"
	"os"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/cli"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "member" {
		log.Fatal(serve(os.Args[2:]))
	}
	c := cli.Default()
	c.Targets["tally"] = tallyEntry()
	c.Workloads["counter"] = counterEntry()
	c.Checkers["counter"] = checking.Entry{
		About: "a sum includes every acknowledged increment, and none that was never requested",
		New:   func(checking.Options, string) checking.Checker { return sums{} },
	}
	cli.Main(c)
}
