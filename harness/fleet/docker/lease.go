//go:build unix

package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/sunder-dev/sunder/harness/wait"
)

// lease is a locked file that shows that a run is alive. The lock is released however its process dies, so it
// distinguishes a live run's containers from a dead run's.
type lease struct {
	run  string
	file *os.File
}

// leaseDir returns the directory of this user's leases.
func leaseDir() (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		dir = os.TempDir()
	}
	dir = filepath.Join(dir, "sunder", "runs")
	return dir, os.MkdirAll(dir, 0o755)
}

// leasePlace returns a globally unique ID of the lease directory. Several users, machines or containers may share an
// engine, and a missing lease proves a run dead only if the run used this directory.
func leasePlace() (string, error) {
	dir, err := leaseDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "place")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err == nil {
		host, _ := os.Hostname() // only for messages; the random part makes it unique
		_, err = f.WriteString(host + "-" + rand.Text())
		err = errors.Join(err, f.Close())
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	place, err := os.ReadFile(path)
	return strings.TrimSpace(string(place)), err
}

// takeLease creates and locks the lease file of a run. The file names the run's directory, if that is not empty.
func takeLease(run, runDir string) (*lease, error) {
	dir, err := leaseDir()
	if err != nil {
		return nil, err
	}
	f, err := os.OpenFile(filepath.Join(dir, run), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := lock(f); err != nil {
		return nil, errors.Join(err, f.Close())
	}

	l := &lease{run, f}
	if runDir == "" {
		return l, nil
	}
	if _, err := f.WriteString(canonical(runDir)); err != nil {
		return nil, errors.Join(err, l.release())
	}
	return l, nil
}

// leaseOf returns the name of the lease that the run in a directory has not released, or "".
func leaseOf(runDir string) string {
	dir, err := leaseDir()
	if err != nil {
		return "" // no run could take a lease either
	}

	want := canonical(runDir)
	entries, _ := os.ReadDir(dir) // the cache may be emptied at any time
	for _, e := range entries {
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err == nil && string(text) == want {
			return e.Name()
		}
	}
	return ""
}

// canonical returns the same path for all spellings of a directory, of which only the parent has to exist.
func canonical(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	if parent, err := filepath.EvalSymlinks(filepath.Dir(dir)); err == nil {
		return filepath.Join(parent, filepath.Base(dir))
	}
	return dir
}

// lock locks a file or fails at once.
func lock(f *os.File) error {
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return fmt.Errorf("lock %s: %w", f.Name(), err)
	}
	return nil
}

const scratchSuffix = ".files"

// scratch returns a directory that is removed with the lease, even if the run is killed.
func (l *lease) scratch() string { return l.file.Name() + scratchSuffix }

// release removes the lease.
func (l *lease) release() error {
	return errors.Join(os.RemoveAll(l.scratch()), os.Remove(l.file.Name()), l.file.Close())
}

// runForm matches the name of a lease. The name is read from a label, which anyone could have set, and becomes part of
// a path.
var runForm = regexp.MustCompile(`^[a-z0-9]{8}$`)

// leaseEnded reports whether no process holds a run's lease. After an error, that is unknown.
func leaseEnded(run string) (bool, error) {
	if !runForm.MatchString(run) {
		return false, fmt.Errorf("%q is not the name of a run", run)
	}
	dir, err := leaseDir()
	if err != nil {
		return false, err
	}
	f, err := os.Open(filepath.Join(dir, run))
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	defer f.Close()
	err = lock(f)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}

// forgetLease removes the file of a run that was killed.
func forgetLease(run string) {
	if dir, err := leaseDir(); err == nil && runForm.MatchString(run) {
		_ = os.Remove(filepath.Join(dir, run)) // a stale file is harmless
		_ = os.RemoveAll(filepath.Join(dir, run+scratchSuffix))
	}
}

// lockCleanUp takes the lock that serializes clean-ups. The function done releases it.
func lockCleanUp(ctx context.Context) (done func(), err error) {
	dir, err := leaseDir()
	if err != nil {
		return nil, err
	}
	f, err := os.OpenFile(filepath.Join(dir, "cleaner"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	for {
		err := lock(f)
		if err == nil {
			return func() { f.Close() }, nil
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, errors.Join(err, f.Close())
		}
		if !wait.Sleep(ctx, 20*time.Millisecond) {
			return nil, errors.Join(fmt.Errorf("wait for another clean-up: %w", ctx.Err()), f.Close())
		}
	}
}
