package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
)

// These keep the command under five seconds, including half a second to start the program.
const (
	doctorTimeout = 3500 * time.Millisecond
	doctorGrace   = time.Second // for a check that timed out to clean up
)

func newDoctorCommand(a app) *cobra.Command {
	var format cmdline.Format
	var timeout time.Duration
	var target trialFlags
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check which features work on this machine, or try a target file",
		Long: `Check what sunder can use on this machine: a container engine, network
namespaces, packet rules, and the programs and images of servers. A line that
begins with "no" says what is missing and what does not work without it. A line
that begins with "?" is a check without a result, for example after a timeout.
Nothing is built. The built-in Raft on the local fleet needs none of this.

With --target, start the system of a target file instead, and try each operation
and fault once. This shows each request, its response, and how sunder understood
it. The exit code is 254 if the file has a mistake, and 1 if the file works but
the system does not survive a fault.`,
		Example: `  sunder doctor
  sunder doctor --format json
  sunder doctor --timeout 1m     # on a busy machine
  sunder doctor --target mydb.yaml`,
		Args: cmdline.Arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if timeout <= 0 {
				return cmdline.Usage(cmd, fmt.Errorf("--timeout must be positive, got %s", timeout))
			}
			if err := target.check(a.Catalogue, cmd.Flags()); err != nil {
				return cmdline.Usage(cmd, err)
			}
			if target.target != "" {
				if !cmd.Flags().Changed("timeout") {
					timeout = trialTimeout
				}
				return target.run(cmd, a, timeout, format)
			}
			b := sunder.BuildInfo()
			found, late, err := a.examine(cmd.Context(), timeout,
				provider.Examination{Targets: a.Targets, Sunder: b["sunder"], Say: cmd.ErrOrStderr()})
			if err != nil {
				return err
			}
			all := append([]provider.Prerequisite{{What: "sunder", Has: b["sunder"] + ", " + b["go"] + ", " + b["os"]}},
				found...)
			if format == cmdline.JSON {
				return errors.Join(console.WriteJSON(cmd.OutOrStdout(), all), cmd.Context().Err())
			}
			for _, f := range all {
				printFinding(cmd.OutOrStdout(), f)
			}
			if late {
				fmt.Fprintf(cmd.OutOrStdout(), "The checks were stopped after %s; --timeout allows more time.\n", timeout)
			}
			return cmd.Context().Err()
		},
	}
	format.Add(cmd.Flags())
	cmd.Flags().DurationVar(&timeout, "timeout", doctorTimeout,
		"how long to wait for the checks; with --target, for the start and each recovery, by default "+trialTimeout.String())
	target.add(cmd.Flags())
	return cmd
}

// examine runs the checks of all fleets concurrently, so that a slow one does not use up the time of the others. It
// returns the findings in the order of the fleets' names, and whether time ran out.
func (a app) examine(
	ctx context.Context, timeout time.Duration, e provider.Examination,
) (all []provider.Prerequisite, late bool, err error) {
	waiting, stop := context.WithTimeout(context.WithoutCancel(ctx), timeout+doctorGrace)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	names := sorted(a.Fleets)
	found := make([][]provider.Prerequisite, len(names))
	var group errgroup.Group
	for i, name := range names {
		if examine := a.Fleets[name].Examine; examine != nil {
			group.Go(func() (err error) {
				found[i], err = awaitFindings(waiting, name, func() []provider.Prerequisite { return examine(ctx, e) })
				return err
			})
		}
	}
	err = group.Wait()
	return slices.Concat(found...), errors.Is(ctx.Err(), context.DeadlineExceeded), err
}

// awaitFindings runs the checks of one fleet, and abandons them when ctx ends.
func awaitFindings(
	ctx context.Context, fleet string, examine func() []provider.Prerequisite,
) ([]provider.Prerequisite, error) {
	found, crashed := make(chan []provider.Prerequisite, 1), make(chan error, 1)
	go func() {
		defer func() {
			if p := recover(); p != nil { // Go would exit with 2, which means unknown
				crashed <- fmt.Errorf("the checks of fleet %s crashed: %v\n%s", fleet, p, debug.Stack())
			}
		}()
		found <- examine()
	}()
	select {
	case all := <-found:
		return all, nil
	case err := <-crashed:
		return nil, err
	case <-ctx.Done():
		return []provider.Prerequisite{{What: fleet, Unknown: "the checks of this fleet did not finish in time"}}, nil
	}
}

func printFinding(w io.Writer, f provider.Prerequisite) {
	switch {
	case f.Unknown != "":
		fmt.Fprintf(w, "?    %-10s %s\n", f.What, f.Unknown)
	case f.Lack == "":
		fmt.Fprintf(w, "ok   %-10s %s\n", f.What, f.Has)
	default:
		fmt.Fprintf(w, "no   %-10s %s\n                without it: %s\n", f.What, f.Lack, f.Cost)
	}
}
