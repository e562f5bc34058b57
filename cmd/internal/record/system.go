package record

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// A System makes the runs of a job and all its writes, so that a test can fail any one of them.
type System interface {
	// NewDir creates a directory in out for the run with these arguments, and returns its path.
	NewDir(out string, args []string) (string, error)
	// Run is [child.RunIn].
	Run(ctx context.Context, dir string, args []string) (child.Ended, error)
	// Check checks the history of a run with some signatures accepted, and writes nothing. It returns
	// [fs.ErrNotExist] if the run recorded nothing.
	Check(ctx context.Context, dir string, accepted []string) (Results, error)
	// Report writes the results and the report that a run has failed to write.
	Report(ctx context.Context, dir string) error
	// Sweep removes what a killed run has left outside its directory.
	Sweep(ctx context.Context, dir string) error

	// Append adds to a file. Replace replaces one atomically. Both sync it.
	Append(path string, text []byte) error
	Replace(path string, write func(io.Writer) error) error
	// Remove and Copy work on whole trees.
	Remove(path string) error
	Copy(to, from string) error
}

// Results is the part of a run's results.json that a job needs.
type Results struct {
	Trouble string
	Summary reports.Summary
	Results []checking.Result

	// history lists the server's libraries and all known bugs, of which a finding has only the first. It may be nil.
	history *history.History
}

func readResults(dir string) (Results, error) {
	stored, err := reports.ReadResults(dir)
	if err != nil {
		return Results{}, err
	}
	r := Results{Trouble: stored.Trouble, Summary: stored.Summary, Results: stored.Results}

	if len(r.Summary.Signatures) > 0 {
		r.history, _, _ = history.ReadDir(dir) // a later check reports any damage
	}
	return r, nil
}

// Machine is the real [System]. All its fields are optional.
type Machine struct {
	// Program is the path of the sunder binary. The default is this program.
	Program string
	// Runner has the checkers and the renderers.
	Runner sunder.Runner
	// Describe returns the test that names the directory of the run with these arguments, if they are valid.
	Describe func(args []string) (harness.Test, bool)
	// Sweeper implements Sweep.
	Sweeper func(ctx context.Context, dir string) error
}

// NewDir implements [System].
func (m Machine) NewDir(out string, args []string) (string, error) {
	t, ok := harness.Test{}, false
	if m.Describe != nil {
		t, ok = m.Describe(args)
	}
	if !ok {
		return sunder.MakeDir(filepath.Join(out, time.Now().UTC().Format("20060102T150405.000")+"-run"))
	}
	t.About.Started = time.Now()
	return sunder.NewDir(out, t)
}

// Run implements [System].
func (m Machine) Run(ctx context.Context, dir string, args []string) (_ child.Ended, err error) {
	if m.Program == "" {
		if m.Program, err = os.Executable(); err != nil {
			return child.Ended{}, err
		}
	}
	return child.RunIn(ctx, m.Program, dir, args)
}

// Check implements [System].
func (m Machine) Check(ctx context.Context, dir string, accepted []string) (Results, error) {
	if info, err := os.Stat(filepath.Join(dir, history.File)); err == nil && info.Size() == 0 {
		if logs, _ := os.ReadDir(filepath.Join(dir, history.LogDir)); len(logs) > 0 {
			return Results{}, errors.New("it is empty, although nodes were started")
		}
		return Results{}, fs.ErrNotExist
	}
	h, _, err := history.ReadDir(dir) // a kill may cut the last line
	if err != nil {
		return Results{}, err
	}

	registry := m.Runner.Checkers
	if registry == nil {
		registry = checkers.Default()
	}
	var options checking.Options
	if accepted != nil {
		options.Accepted = []history.KnownBug{{About: "the job leaves it out", Signatures: accepted, Tolerated: true}}
	}
	results, err := registry.Run(ctx, h, checkers.ForHistory(h), options)
	if err != nil {
		return Results{}, err
	}

	summary := reports.Run{History: h, Results: results}.Summarize()
	if live := h.Notes().Findings; len(live) > 0 && accepted == nil && summary.Verdict != checking.Invalid {
		return Results{}, fmt.Errorf("it records a violation that could not be confirmed: %s", live[0].Why)
	}
	return Results{Summary: summary, Results: results, history: h}, nil
}

// Report implements [System].
func (m Machine) Report(ctx context.Context, dir string) error {
	_, err := m.Runner.Judge(ctx, dir, context.Canceled)
	return err
}

// Sweep implements [System].
func (m Machine) Sweep(ctx context.Context, dir string) error {
	if m.Sweeper == nil {
		return nil
	}
	return m.Sweeper(ctx, dir)
}

// Append implements [System]. It takes back a partial write, which a full disk causes.
func (Machine) Append(path string, text []byte) (err error) {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if _, err := f.Write(text); err != nil {
		return errors.Join(err, f.Truncate(size))
	}
	return f.Sync()
}

// Replace implements [System].
func (Machine) Replace(path string, write func(io.Writer) error) error {
	return reports.ReplaceFile(path, func(w io.Writer) error {
		buffered := bufio.NewWriter(w)
		err := errors.Join(write(buffered), buffered.Flush())
		if f, ok := w.(*os.File); ok && err == nil {
			err = f.Sync()
		}
		return err
	})
}

// Remove implements [System].
func (Machine) Remove(path string) error { return os.RemoveAll(path) }

// Copy implements [System]. It continues after errors, and skips pipes and sockets, which a target may have left.
func (Machine) Copy(to, from string) (failed error) {
	_ = filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		rel, relErr := filepath.Rel(from, path)
		if err = errors.Join(err, relErr); err == nil {
			switch target := filepath.Join(to, rel); {
			case d.IsDir():
				err = os.MkdirAll(target, 0o755)
			case d.Type()&fs.ModeSymlink != 0:
				var link string
				if link, err = os.Readlink(path); err == nil {
					err = os.Symlink(link, target)
				}
			case d.Type().IsRegular():
				err = copyFile(target, path)
			}
		}
		failed = errors.Join(failed, err)
		return nil
	})
	return failed
}

func copyFile(to, from string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	file, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, in)
	return errors.Join(err, file.Close())
}
