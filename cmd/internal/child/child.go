// Package child runs `sunder run` in a child process, so that the caller survives a crash, and reads its results.
package child

import (
	"context"
	"errors"
	"fmt"
	"io"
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

// Says returns the verdict of the run apart from known bugs, and whether the exit code agrees with its results. The
// exit code alone is not enough, because a crash may end with the same code.
func (e Ended) Says() (v checking.Verdict, same bool) {
	if e.Summary == nil {
		return checking.Unknown, false
	}
	codes := map[checking.Verdict]int{checking.Valid: Valid, checking.Invalid: Invalid, checking.Unknown: Unknown}
	v = e.Summary.Counted().Verdict
	agrees := e.Code == codes[v] || e.Code == codes[e.Summary.Verdict] // that depends on --known-bugs
	return v, agrees || e.Code == Interrupted && v == checking.Invalid
}

// OwnFlagsEnv tells a process that its command line is complete, so that it ignores sunder.yaml.
const OwnFlagsEnv = "SUNDER_OWN_FLAGS"

// DirFlag is the hidden flag with which [RunIn] assigns a directory to a run.
const DirFlag = "run-dir"

// ControlFlag is the hidden flag with which a suite tells a run what it expects, for the run's report. Unlike --expect,
// it changes neither the run's settings nor its exit code.
const ControlFlag = "suite-expects"

// RunIn runs `sunder run` in dir, an empty directory, waits until it has ended, and reads its results however it ended.
// The error is not nil if the process could not be started or was killed. The run holds a lock (flock) of dir while it
// may write there, and writes no index. A run that cannot start its fleet removes dir.
//
// If ctx ends, or the caller dies, the process is interrupted once, so that it can still heal, judge and report; a
// second interrupt would end it at once. It has a process group of its own so that an interrupt from the terminal does
// not reach it as well.
func RunIn(ctx context.Context, program, dir string, args []string) (end Ended, err error) {
	dir = filepath.Clean(dir)
	end.Dir = filepath.Base(dir)
	args = append([]string{"run", "--quiet", "--out", filepath.Dir(dir), "--" + DirFlag + "=" + dir}, args...)
	stderr := &foreign.Tail{Limit: 4 << 10}
	child := exec.CommandContext(ctx, program, args...)
	child.Stdout = io.Discard // unlike nil, this is a pipe, from whose closing the run learns that its caller has died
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
	end.readResults(dir)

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
		words = append(words, foreign.Quote(a))
	}
	return strings.Join(words, " ")
}
