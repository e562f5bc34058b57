package attach

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/sunder-dev/sunder/harness/history"
)

// A journal is the list of what a run with --attach has yet to undo. If the run dies, its watchdog finishes it, or
// else "sunder heal". Each cluster has one, under "sunder/journals" in the user's configuration directory, so that the
// next run finds it wherever it starts. It exists from before the run's first change until after its last.
type journal struct {
	Version int     `json:"version"`
	Target  string  `json:"target"` // the name of the target
	Prefix  string  `json:"prefix"` // the prefix of the run's keys
	Owner   string  `json:"owner"`  // the name under which the run has locked the cluster
	Dir     string  `json:"dir"`    // the directory in which commands run
	Open    []entry `json:"open"`   // the faults that may be active
	// Members has the member ID of each node. It may be missing.
	Members map[string]string `json:"members,omitempty"`

	path string
	lock *os.File
}

// journalVersion is the version of the format.
const journalVersion = 1

// An entry is a fault that may be active.
type entry struct {
	Fault string   `json:"fault"` // the fault's name
	Node  string   `json:"node"`  // the member that it hits
	Undo  []string `json:"undo"`  // the command that ends it
	Check []string `json:"check"` // the command that says whether it is active
	// MayBeGone says that the undo has a reason to fail: the pause was seen to end when its process was killed.
	MayBeGone bool `json:"may_be_gone,omitempty"`
}

// errInUse means that the journal is locked.
var errInUse = errors.New("another sunder on this machine is using the cluster, or is healing it after a killed run")

// journalOf returns the journal of a cluster, neither locked nor read.
func journalOf(cluster string) (*journal, error) {
	config, err := os.UserConfigDir()
	if err != nil {
		return nil, fmt.Errorf("find a place for the undo journal: %w", err)
	}
	sum := sha256.Sum256([]byte(cluster))
	return &journal{path: filepath.Join(config, "sunder", "journals", fmt.Sprintf("%x.json", sum[:8]))}, nil
}

// openJournal locks a cluster's journal, and reports whether an earlier run has left it unfinished.
func openJournal(cluster string) (j *journal, unfinished bool, err error) {
	if j, err = journalOf(cluster); err != nil {
		return nil, false, err
	}
	if err := os.MkdirAll(filepath.Dir(j.path), 0o700); err != nil {
		return nil, false, err
	}
	if j.lock, err = os.OpenFile(j.path+".lock", os.O_CREATE|os.O_RDWR, 0o600); err != nil {
		return nil, false, err
	}
	if err := syscall.Flock(int(j.lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, false, errors.Join(fmt.Errorf("%w: %w", errInUse, err), j.close())
	}
	if unfinished, err = j.load(); err != nil {
		return nil, false, errors.Join(err, j.close())
	}
	return j, unfinished, nil
}

// load reads the file, and reports whether there is one.
func (j *journal) load() (unfinished bool, err error) {
	text, err := os.ReadFile(j.path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err == nil {
		err = cmp.Or(history.CheckVersion(history.VersionOf(text, "version"), journalVersion), json.Unmarshal(text, j))
	}
	if err == nil && (j.Prefix == "" || j.Owner == "") {
		err = errors.New("it names no run")
	}
	if err != nil {
		return false, fmt.Errorf("%s: %w", j.path, err)
	}
	return true, nil
}

// save replaces the file, and returns once that survives a power failure.
func (j *journal) save() error {
	j.Version = journalVersion
	file, err := os.OpenFile(j.path+".new", os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(file).Encode(j), file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), j.path); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(j.path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

func (j *journal) close() error { return j.lock.Close() }
