package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/input"
	"github.com/sunder-dev/sunder/cmd/internal/outdir"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/jepsen"
	"github.com/sunder-dev/sunder/reports/page"
)

func newExportCommand(a app) *cobra.Command {
	var key, out, workload, format, initial string
	cmd := &cobra.Command{
		Use:   "export DIR|FILE",
		Short: "Convert a history to Jepsen's EDN, or to Porcupine's visualization",
		Long: `Write the client operations of a history in Jepsen's format (EDN, one map per
line), so that another checker can check them. Deletes become writes of nil.

For registers and sets, elle-cli needs --key, because it treats the whole file
as one object. Without --key, a history with several keys has [key value] pairs,
which only sunder and checkers built on jepsen.independent understand.
Transactions need no --key.

With --format porcupine, write Porcupine's visualization of one register as an
HTML page. Without --key, it shows the key of the violation that 'sunder check'
explains, with the wrong call, the faults and the leaders. A long history is cut
to a window, and the page says what was left out.`,
		Example: `  sunder export runs/latest --key r1.0 -o history.edn
  elle-cli --model cas-register history.edn
  sunder export runs/latest --format porcupine -o key.html`,
		Args: cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case format != "edn" && format != "porcupine":
				return cmdline.Usage(cmd, fmt.Errorf("--format must be edn or porcupine, got %q", format))
			case format == "edn" && initial != "":
				return cmdline.Usage(cmd, errors.New("--initial needs --format porcupine"))
			}
			if err := outdir.CheckNotInput(out, args[0]); err != nil {
				return cmdline.Usage(cmd, err)
			}
			h, _, err := input.Open(args[0], input.Auto, cmd.ErrOrStderr())
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			if h, err = input.ViewOf(h, workload); err != nil {
				return cmdline.Usage(cmd, err)
			}
			var only *string
			if cmd.Flags().Changed("key") {
				only = &key
			}

			write := func(w io.Writer) error { return writeEDN(cmd, w, h, only) }
			if format == "porcupine" {
				write = func(w io.Writer) error { return a.writePorcupine(cmd, w, h, only, initial) }
			}
			if out == "" {
				if err := write(cmd.OutOrStdout()); err != nil {
					return usageUnlessInterrupted(cmd, err)
				}
				return nil
			}
			// Convert in memory first, so that a failure leaves an existing file untouched.
			var converted bytes.Buffer
			if err := write(&converted); err != nil {
				return usageUnlessInterrupted(cmd, err)
			}
			return os.WriteFile(out, converted.Bytes(), 0o644)
		},
	}
	cmd.Flags().StringVar(&format, "format", "edn", "format to write: edn, or porcupine for an HTML page")
	cmd.Flags().StringVar(&initial, "initial", "", "initial value of the register for Porcupine, as JSON (default null)")
	cmd.Flags().StringVar(&key, "key", "", "export only this key")
	cmd.Flags().StringVar(&workload, "workload", "", "export only this workload of a run that has several")
	cmd.Flags().StringVarP(&out, "out", "o", "", "file to write (default standard output)")
	return cmd
}

func writeEDN(cmd *cobra.Command, w io.Writer, h *history.History, only *string) error {
	if t, _ := h.Test(); len(h.ByWorkload()) > 1 && only == nil {
		return fmt.Errorf("the run has several workloads, %q: choose one with --workload", t.Workload)
	}
	if keys := keysOf(h); len(keys) > 1 && only == nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "note: the history has %d keys, so values are written as [key value], "+
			"which elle-cli misreads; for elle-cli, export one key at a time, as with --key %s\n", len(keys),
			console.EscapeLine(foreign.Quote(keys[0])))
	}
	return jepsen.WriteEDN(w, h, only)
}

func (a app) writePorcupine(cmd *cobra.Command, w io.Writer, h *history.History, key *string, initial string) error {
	value, err := parseInitial(initial)
	if err != nil {
		return err
	}
	options := checking.Options{Initial: value}
	results, err := a.recheck(cmd, h, checkers.ForHistory(h), options, &checkflags.Flags{}) // for the story
	if err != nil {
		return err
	}
	v, err := page.Porcupine(cmd.Context(), h, results, key, options)
	if err != nil {
		return err
	}
	fmt.Fprintln(cmd.ErrOrStderr(), v.Note)
	_, err = io.WriteString(w, v.HTML)
	return err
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
