// Package child runs `sunder run` in a child process, so that the caller survives a crash, and reads its results.
package child

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/reports"
)

// Ended is the result of a child process.
type Ended struct {
	Code    int
	Dir     string           // name of the run directory in out, or ""
	Summary *reports.Summary // nil if the run wrote no results
	Trouble string           // the recorded reason for an early end, or ""
	Stderr  string           // the last 4 KiB
	// CPU is the processor time of the run, including nodes that are its descendants.
	CPU time.Duration
}

// Says returns the verdict in the results of the run, and whether the exit code agrees with it. The exit code alone
// is not enough, because a crash may end with the same code.
func (e Ended) Says() (v checking.Verdict, same bool) {
	if e.Summary == nil {
		return checking.Unknown, false
	}
	codes := map[checking.Verdict]int{checking.Valid: Valid, checking.Invalid: Invalid, checking.Unknown: Unknown}
	code := codes[e.Summary.Verdict]
	return e.Summary.Verdict, e.Code == code || e.Code == Interrupted && e.Summary.Verdict == checking.Invalid
}

// OwnFlagsEnv tells a process that its command line is complete, so that it ignores sunder.yaml.
const OwnFlagsEnv = "SUNDER_OWN_FLAGS"

// Run runs `sunder run` and waits until it has ended. The error is not nil if the process could not be started or was
// killed. If ctx ends, the process is interrupted once, so that it can still heal, judge and report; a second
// interrupt would end it at once. It has a process group of its own so that an interrupt from the terminal does not
// reach it as well.
func Run(ctx context.Context, program, out string, args []string) (end Ended, err error) {
	return run(ctx, program, out, "", args)
}

// DirFlag is the hidden flag with which [RunIn] assigns a directory to a run.
const DirFlag = "run-dir"

// RunIn is like [Run], but the run uses dir, an empty directory, and its results are read however it ended. The run
// holds a lock (flock) of dir while it may write there, and writes no index. If the caller dies, the run ends as if it
// were interrupted. A run that cannot start its fleet removes dir.
func RunIn(ctx context.Context, program, dir string, args []string) (Ended, error) {
	dir = filepath.Clean(dir)
	return run(ctx, program, filepath.Dir(dir), filepath.Base(dir), append([]string{"--" + DirFlag + "=" + dir}, args...))
}

// run runs the child. name is that of its directory in out, or "" if the child chooses and prints it.
func run(ctx context.Context, program, out, name string, args []string) (end Ended, err error) {
	end.Dir = name
	stdout, stderr := &foreign.Tail{Limit: 4 << 10}, &foreign.Tail{Limit: 4 << 10}
	child := exec.CommandContext(ctx, program, append([]string{"run", "--quiet", "--out", out}, args...)...)
	child.Stdout = stdout
	child.Stderr = stderr
	child.Env = append(os.Environ(), OwnFlagsEnv+"=1")
	child.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	child.Cancel = func() error { return child.Process.Signal(os.Interrupt) }
	child.WaitDelay = 3 * time.Minute

	if err := child.Start(); err != nil {
		return end, err
	}
	err = child.Wait()
	end.CPU = child.ProcessState.UserTime() + child.ProcessState.SystemTime()
	end.Stderr = stderr.Raw()

	if last := stdout.LastLine(); name == "" && filepath.Base(last) == reports.HTMLFile {
		end.Dir = filepath.Base(filepath.Dir(last))
	}
	if end.Dir != "" {
		end.readResults(filepath.Join(out, end.Dir))
	}

	end.Code = child.ProcessState.ExitCode()
	if end.Code < 0 { // it was killed
		return end, fmt.Errorf("%w: %s", err, end.Stderr)
	}
	return end, nil
}

// readResults reads what the run has written, however its process ended.
func (e *Ended) readResults(dir string) {
	switch r, err := reports.ReadResults(dir); {
	case err == nil:
		e.Summary = &r.Summary
		e.Trouble = r.Trouble
	case !errors.Is(err, os.ErrNotExist):
		e.Stderr += "\n" + err.Error()
	}
}

// CommandLine returns the shell command for a run with these arguments.
func CommandLine(args []string) string {
	words := []string{"sunder run"}
	for _, a := range args {
		words = append(words, Quote(a))
	}
	return strings.Join(words, " ")
}

// Quote makes a word safe for a shell.
func Quote(word string) string { return foreign.Quote(word) }
