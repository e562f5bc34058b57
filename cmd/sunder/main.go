// Command sunder starts a cluster, injects faults, and checks the recorded history. The same binary serves as the
// controller, as a node of the built-in Raft (`sunder raftd`), and as the agent in a node's pod.
//
// To build a custom binary, copy this program and add entries to the catalogue.
package main

import "github.com/sunder-dev/sunder/cmd/cli"

func main() {
	cli.Main(cli.Default())
}
