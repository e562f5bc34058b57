// Package robustness reads the report directories of etcd's robustness tests as histories for the checkers kv and
// watch. A report has a directory client-N for each client, with the files operations.json and watch.json. The
// servers' data directories are not read: the checkers infer which indeterminate writes took effect.
//
// A field that this package does not know may change the meaning of a request, so it is an error.
package robustness

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

const (
	clientPrefix   = "client-"
	operationsFile = "operations.json"
	watchFile      = "watch.json"
)

// maxFileBytes limits each file of a report.
const maxFileBytes = 1 << 30

// IsReport reports whether a directory is a report.
func IsReport(dir string) bool { return len(files(dir, operationsFile)) > 0 }

// Containing returns the report to which a client's directory or file belongs.
func Containing(path string) (dir string, ok bool) {
	if name := filepath.Base(path); name == operationsFile || name == watchFile {
		path = filepath.Dir(path)
	}
	dir = filepath.Join(path, "..")
	return dir, strings.HasPrefix(filepath.Base(path), clientPrefix) && IsReport(dir)
}

// files returns the clients' files with a name.
func files(dir, name string) (paths []string) {
	entries, _ := os.ReadDir(dir) // an unreadable directory is no report
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), clientPrefix) || e.Type().IsRegular() {
			continue
		}
		path := filepath.Join(dir, e.Name(), name)
		if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
			paths = append(paths, path)
		}
	}
	return paths
}

// call is an operation or a watch in sunder's terms.
type call struct {
	f          string
	begin, end time.Duration
	op         mvcc.Op
	kind       history.Kind
	result     mvcc.Result
	revision   int64
	err        string
}

// Read reads a report. The warning counts the requests that no checker can judge.
func Read(dir string) (h *history.History, warning string, err error) {
	var calls []call
	defragmentations := 0
	err = decodeAll(files(dir, operationsFile), func(o operation) error {
		if o.Input.Type == "defragment" {
			defragmentations++
			return nil
		}
		c, err := o.call()
		calls = append(calls, c)
		return err
	})
	if err != nil {
		return nil, "", err
	}
	var watches []watch
	err = decodeAll(files(dir, watchFile), func(w watch) error {
		watches = append(watches, w)
		return w.validate()
	})
	if err != nil {
		return nil, "", err
	}
	creations := slices.ContainsFunc(watches, watch.marksCreations)
	for _, w := range watches {
		calls = append(calls, w.call(creations))
	}
	h, err = historyOf(calls)
	if err != nil {
		return nil, "", fmt.Errorf("%s: %w", dir, err)
	}
	if defragmentations > 0 {
		warning = fmt.Sprintf("defragmentations change no key, and were left out: %d", defragmentations)
	}
	return h, warning, nil
}

// decodeAll calls use for each JSON value of the files.
func decodeAll[T any](paths []string, use func(T) error) error {
	for _, path := range paths {
		if err := decode(path, use); err != nil {
			return err
		}
	}
	return nil
}

func decode[T any](path string, use func(T) error) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	limited := &io.LimitedReader{R: f, N: maxFileBytes + 1}
	d := json.NewDecoder(limited)
	d.DisallowUnknownFields()
	for n := 1; ; n++ {
		var value T
		err := d.Decode(&value)
		switch {
		case limited.N == 0:
			return fmt.Errorf("%s is larger than %d MiB", path, maxFileBytes>>20)
		case errors.Is(err, io.EOF):
			return nil
		case err == nil:
			err = use(value)
		}
		if err != nil {
			return fmt.Errorf("%s, record %d: %w", path, n, err)
		}
	}
}

// historyOf sorts the events of the calls by time. Each call gets a process of its own: etcd's recorder refuses equal
// times within a client, so the times alone keep each client's order.
func historyOf(calls []call) (*history.History, error) {
	var events []history.Event
	for process, c := range calls {
		e := history.Event{At: c.begin, Process: process, Kind: history.Invoke, F: c.f, Node: "etcd"}
		e.Value, _ = json.Marshal(c.op) // cannot fail
		events = append(events, e)
		e.At, e.Kind, e.Err, e.Value = c.end, c.kind, c.err, nil
		if c.kind == history.OK {
			e.Value, _ = json.Marshal(c.result) // cannot fail
			e.Stamp.Revision = uint64(c.revision)
		}
		events = append(events, e)
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	h := &history.History{}
	for _, e := range events {
		if err := h.Append(e); err != nil {
			return nil, err
		}
	}
	return h, nil
}
