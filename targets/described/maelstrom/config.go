package maelstrom

import (
	"context"
	"errors"
	"flag"
	"os"

	"github.com/sunder-dev/sunder/targets/internal/builtin"
)

// Command is the subcommand that runs a bridge.
const Command = "maelstromd"

// Options declares the flags of a bridge. Call config after parsing them, with the program and its arguments.
func Options(f *flag.FlagSet) (config func(arguments []string) (Config, error)) {
	var c Config
	var peers string
	f.StringVar(&c.Node, "node", "", "this node: n1, n2, ...")
	f.StringVar(&peers, "peers", "", "all nodes, as n1=host:port,n2=host:port,...; this node listens on its own")
	f.StringVar(&c.Client, "client", "", "where to listen for clients")
	return func(arguments []string) (_ Config, err error) {
		c.Command = arguments
		_, c.Peers, err = builtin.ParsePeers(peers)
		if err == nil && len(arguments) == 0 {
			err = errors.New("the program is missing: name it after --")
		}
		return c, err
	}
}

// ServeIfNode runs a bridge and never returns if the process was started as one. Tests of Maelstrom programs call it
// first in TestMain.
func ServeIfNode() {
	builtin.ServeIfNode(Command, func(set *flag.FlagSet) func() error {
		config := Options(set)
		return func() error {
			c, err := config(set.Args())
			if err != nil {
				return err
			}
			return Serve(context.Background(), c, os.Stderr)
		}
	})
}
