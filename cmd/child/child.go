// Package child runs `sunder run` in a child process, so that the caller survives a crash, and reads its results.
//
// It is not meant for users. Its API is frozen, and stays exported for compatibility.
package child

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/sunder-dev/sunder/checkers"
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
func (e Ended) Says() (v checkers.Verdict, same bool) {
	if e.Summary == nil {
		return checkers.Unknown, false
	}
	codes := map[checkers.Verdict]int{checkers.Valid: Valid, checkers.Invalid: Invalid, checkers.Unknown: Unknown}
	code := codes[e.Summary.Verdict]
	return e.Summary.Verdict, e.Code == code || e.Code == Interrupted && e.Summary.Verdict == checkers.Invalid
}

// OwnFlagsEnv tells a process that its command line is complete, so that it ignores sunder.yaml.
const OwnFlagsEnv = "SUNDER_OWN_FLAGS"

// Run runs `sunder run` and waits until it has ended. The error is not nil if the process could not be started or was
// killed. If ctx ends, the process is interrupted once, so that it can still heal, judge and report; a second
// interrupt would end it at once. It has a process group of its own so that an interrupt from the terminal does not
// reach it as well.
func Run(ctx context.Context, program, out string, args []string) (end Ended, err error) {
	var stdout, stderr bytes.Buffer
	child := exec.CommandContext(ctx, program, append([]string{"run", "--quiet", "--out", out}, args...)...)
	child.Stdout, child.Stderr = &tail{w: &stdout}, &tail{w: &stderr}
	child.Env = append(os.Environ(), OwnFlagsEnv+"=1")
	child.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	child.Cancel = func() error { return child.Process.Signal(os.Interrupt) }
	child.WaitDelay = 3 * time.Minute
	if err := child.Start(); err != nil {
		return end, err
	}
	err = child.Wait()
	end.CPU = child.ProcessState.UserTime() + child.ProcessState.SystemTime()
	end.Stderr = strings.TrimSpace(stderr.String())
	last := strings.TrimSpace(stdout.String())
	if last = last[strings.LastIndexByte(last, '\n')+1:]; filepath.Base(last) == reports.HTMLFile {
		end.Dir = filepath.Base(filepath.Dir(last))
		if s, err := reports.ReadSummary(filepath.Join(out, end.Dir)); err == nil {
			end.Summary, end.Trouble = &s, reports.Trouble(filepath.Join(out, end.Dir))
		} else if !errors.Is(err, os.ErrNotExist) {
			end.Stderr += "\n" + err.Error()
		}
	}
	if end.Code = child.ProcessState.ExitCode(); end.Code < 0 { // it was killed
		return end, fmt.Errorf("%w: %s", err, end.Stderr)
	}
	return end, nil
}

// tail keeps the last 4 KiB that are written to it.
type tail struct{ w *bytes.Buffer }

func (t *tail) Write(p []byte) (int, error) {
	t.w.Write(p)
	if extra := t.w.Len() - 4<<10; extra > 0 {
		t.w.Next(extra)
	}
	return len(p), nil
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
func Quote(word string) string {
	if word != "" && !strings.ContainsFunc(word, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./=,:@+%", r)
	}) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
