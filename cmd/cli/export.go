package cli

import (
	"bytes"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/input"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/jepsen"
)

func newExportCommand() *cobra.Command {
	var key, out, workload string
	cmd := &cobra.Command{
		Use:   "export DIR|FILE",
		Short: "Convert a history to Jepsen's EDN, for Knossos or elle-cli",
		Long: `Write the client operations of a history in Jepsen's format (EDN, one map per
line), so that another checker can check them. Deletes become writes of nil.

For registers and sets, elle-cli needs --key, because it treats the whole file
as one object. Without --key, a history with several keys has [key value] pairs,
which only sunder and checkers built on jepsen.independent understand.
Transactions need no --key.`,
		Example: `  sunder export runs/latest --key r1.0 -o history.edn
  elle-cli --model cas-register history.edn`,
		Args: cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			h, _, err := input.Open(args[0], input.Auto, cmd.ErrOrStderr())
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			if h, err = input.ViewOf(h, workload); err != nil {
				return cmdline.Usage(cmd, err)
			}
			if t, _ := h.Test(); len(h.ByWorkload()) > 1 && !cmd.Flags().Changed("key") {
				return cmdline.Usage(cmd, fmt.Errorf("the run has several workloads, %q: choose one with --workload", t.Workload))
			}
			var only *string
			if cmd.Flags().Changed("key") {
				only = &key
			} else if keys := keysOf(h); len(keys) > 1 {
				fmt.Fprintf(cmd.ErrOrStderr(), "note: the history has %d keys, so values are written as [key value], "+
					"which elle-cli misreads; for elle-cli, export one key at a time, as with --key %s\n", len(keys),
					console.EscapeLine(child.Quote(keys[0])))
			}
			if out == "" {
				if err := jepsen.WriteEDN(cmd.OutOrStdout(), h, only); err != nil {
					return cmdline.Usage(cmd, err)
				}
				return nil
			}
			// Convert in memory first, so that a failure leaves an existing file untouched.
			var edn bytes.Buffer
			if err := jepsen.WriteEDN(&edn, h, only); err != nil {
				return cmdline.Usage(cmd, err)
			}
			return os.WriteFile(out, edn.Bytes(), 0o644)
		},
	}
	cmd.Flags().StringVar(&key, "key", "", "export only this key")
	cmd.Flags().StringVar(&workload, "workload", "", "export only this workload of a run that has several")
	cmd.Flags().StringVarP(&out, "out", "o", "", "file to write (default standard output)")
	return cmd
}

// keysOf returns the keys that clients called, in the order of their first calls.
func keysOf(h *history.History) (keys []string) {
	seen := make([]bool, h.KeyIDs())
	for c := range h.Calls() {
		if !seen[c.KeyID()] {
			seen[c.KeyID()], keys = true, append(keys, c.Key())
		}
	}
	return keys
}
