package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/interactive"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/node"
)

// upDefaults override the defaults of run. A light load continues throughout, so that manual faults can be checked.
var upDefaults = map[string]string{"nemesis": "none", "profile": spec.ProfileFixed, "rate": "100", "time-limit": "12h"}

// detachedEnv marks the background process, which has no prompt.
const detachedEnv = "SUNDER_UP_DETACHED"

// upLog is the log of background processes, in the output directory.
const upLog = "up.log"

func newUpCommand(a app) *cobra.Command {
	detach := false
	f := &runFlags{app: a, spec: spec.Spec{Manual: true}}
	cmd := a.newRun(f)
	cmd.Use, cmd.Short = "up", "Start a cluster and keep it running for manual faults"
	cmd.Long = `Start a cluster and inject faults at a prompt, or with 'sunder do'. Clients keep
calling, and the history is checked at the end ('down' or Ctrl-D). The commands:

` + interactive.Commands
	cmd.Example = `  sunder up --target etcd --nodes 3
  sunder up -d; sunder do isolate leader for 3s; sunder down
  printf 'kill leader for 2s\nwait 5s\n' | sunder up --target ./mydb.yaml`
	cmdline.SetDefaults(cmd, upDefaults)
	cmd.Flags().BoolVarP(&detach, "detach", "d", false, "keep the cluster running in the background")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if detach && !f.dryRun {
			return f.detach(cmd)
		}
		return f.run(cmd)
	}
	return cmd
}

// terminalInput returns standard input for a run in an enclosed fleet. A terminal is copied through a pipe, because a
// process that is not in the foreground must not read from it.
func terminalInput() *os.File {
	if os.Getenv(detachedEnv) != "" {
		return nil
	}
	if !console.IsTerminal(os.Stdin) {
		return os.Stdin
	}
	read, write, err := os.Pipe()
	if err != nil {
		return os.Stdin
	}
	go func() {
		_, _ = io.Copy(write, os.Stdin)
		write.Close()
	}()
	return read
}

// enableManualFaults enables manual faults for a test that is about to run. Call the returned function after the run.
func (f *runFlags) enableManualFaults(
	cmd *cobra.Command, out io.Writer, test *harness.Test, fleet provider.Options,
) (stop func()) {
	test.Interactive = harness.NewInteractive()
	desk := &interactive.Desk{
		Interactive: test.Interactive, Families: f.Nemeses, Nodes: node.Names(test.Nodes), Dir: test.Dir,
	}
	test.Progress = desk.See
	warn := cmd.ErrOrStderr()
	ctx, cancel := context.WithCancel(cmd.Context())
	var serving sync.WaitGroup
	socket, err := interactive.Listen(ctx, test.Dir)
	if err != nil {
		fmt.Fprintf(warn, "warning: 'sunder do' cannot reach this cluster: %v\n", err)
	} else {
		serving.Go(func() {
			if err := desk.Serve(ctx, socket); err != nil {
				fmt.Fprintf(warn, "warning: %s: %v\n", interactive.SocketFile, err)
			}
		})
	}
	go func() { // not waited for: it may block on standard input until the process exits
		select {
		case <-ctx.Done():
			return
		case <-test.Interactive.Ready():
		}
		introduceCluster(out, desk, f, test, fleet)
		if os.Getenv(detachedEnv) == "" {
			prompt(ctx, desk, os.Stdin, out)
		}
	}()
	return func() { cancel(); serving.Wait() }
}

// introduceCluster prints the cluster's status and how to reach it.
func introduceCluster(w io.Writer, desk *interactive.Desk, f *runFlags, test *harness.Test, fleet provider.Options) {
	s, err := desk.State()
	if err != nil {
		return // already shutting down
	}
	if err := desk.Do(context.Background(), "status", w); err != nil {
		return
	}
	var clients []string
	for _, n := range s.Nodes {
		clients = append(clients, n.Client)
	}
	name, _, _ := strings.Cut(test.About.Target, "@")
	shell := f.Targets[name].Shell
	door := ""
	if d, ok := fleet.(provider.SandboxJoiner); ok {
		door = d.Door() + " "
	}
	switch {
	case shell != nil:
		fmt.Fprintf(w, "To use the system's own client from another terminal:\n  %s%s\n", door, shell(clients))
	case door != "":
		fmt.Fprintf(w, "To use the system's own client from another terminal:\n  %s…\n", door)
	}
	fmt.Fprintf(w, "%s%s; type 'help' for the commands, which also work with 'sunder do'\n", upMark, test.Dir)
}

// upMark starts the line that announces a running cluster and its directory.
const upMark = "up: "

// prompt executes commands until the input ends, and then shuts the cluster down.
func prompt(ctx context.Context, desk *interactive.Desk, in io.Reader, out io.Writer) {
	ask := func() {
		if console.IsTerminal(out) {
			fmt.Fprint(out, "sunder> ")
		}
	}
	ask()
	for lines := bufio.NewScanner(in); lines.Scan(); ask() {
		err := desk.Do(ctx, lines.Text(), out)
		switch {
		case errors.Is(err, interactive.ErrDown), errors.Is(err, harness.ErrNotRunning):
			fmt.Fprintln(out, err)
			return
		case err != nil:
			fmt.Fprintln(out, err)
		}
	}
	_ = desk.Do(ctx, "down", out) // it may already be shutting down
}

// interruptTimeout is the time that an interrupted run gets to heal and check its history.
const interruptTimeout = 3 * time.Minute

// goRunPath matches the path of a program that 'go run' built, and deletes when it exits.
var goRunPath = regexp.MustCompile(`/go-build\d+/.*/exe/`)

// detach runs the same command in the background, and returns once the cluster serves.
func (f *runFlags) detach(cmd *cobra.Command) error {
	p, err := f.plan() // report usage errors in the foreground
	if err != nil {
		return cmdline.Usage(cmd, err)
	}
	if err := targetset.Close(p.Test.Target); err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	if goRunPath.MatchString(filepath.ToSlash(program)) {
		return cmdline.Usage(cmd, errors.New(
			"--detach: 'go run' deletes the program when it exits; install it first with 'go install'"))
	}
	if err := os.MkdirAll(f.out, 0o755); err != nil {
		return cmdline.Usage(cmd, fmt.Errorf("--out: %w", err))
	}
	path := filepath.Join(f.out, upLog)
	log, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644) // other clusters may share the log
	if err != nil {
		return err
	}
	defer log.Close()
	begin, err := log.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	args := append(slices.Clone(f.args), "--detach=false")
	child := exec.CommandContext(context.WithoutCancel(cmd.Context()), program, args...)
	child.Stdout, child.Stderr = log, log
	child.Env = append(os.Environ(), detachedEnv+"=1")
	child.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := child.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- child.Wait() }()
	err = follow(cmd.Context(), path, begin, ended, cmd.OutOrStdout())
	if cmd.Context().Err() != nil { // interrupted: do not leave a cluster that the user does not know of
		err = errors.Join(err, child.Process.Signal(os.Interrupt))
		select {
		case how := <-ended:
			err = errors.Join(err, how)
		case <-time.After(interruptTimeout):
		}
	}
	return err
}

// follow copies a process's log to w until the cluster is up or the process exits.
func follow(ctx context.Context, path string, begin int64, ended <-chan error, w io.Writer) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.Seek(begin, io.SeekStart); err != nil {
		return err
	}
	lines := bufio.NewReader(file)
	tick := time.Tick(50 * time.Millisecond)
	show := func() (up bool) {
		for {
			line, err := lines.ReadString('\n') // the process writes whole lines
			fmt.Fprint(w, line)
			if err != nil || strings.HasPrefix(line, upMark) {
				return err == nil
			}
		}
	}
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case err := <-ended:
			show()
			if exit, ok := errors.AsType[*exec.ExitError](err); ok {
				return cmdline.ExitCode(exit.ExitCode())
			}
			return errors.Join(errors.New("the background process exited before the cluster was up"), err)
		case <-tick:
			if show() {
				return nil
			}
		}
	}
}
