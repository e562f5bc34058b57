package harness

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/observe"
)

// historyFile is the history of a run that is under way. Its first event describes the run, but the server's version
// and known bugs are certain only after the launch. That event is therefore revised once, and the judge sees no event
// before then.
type historyFile struct {
	path  string
	judge LiveChecker // may be nil

	mu      sync.Mutex
	file    *os.File
	revised bool
	unseen  []history.Event // by the judge
}

// createHistory creates the history file. It refuses a directory that already has a history, because the files of the
// two runs could not be told apart.
func createHistory(dir string, judge LiveChecker) (*historyFile, error) {
	for _, name := range history.Files() {
		if _, err := os.Stat(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			err = errors.Join(fmt.Errorf("%s already has a history; each run needs its own directory", dir), err)
			return nil, fmt.Errorf("%w: %w", ErrNotBegun, err)
		}
	}

	path := filepath.Join(dir, history.File)
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return nil, err
	}
	return &historyFile{path: path, judge: judge, file: file}, nil
}

func (h *historyFile) Write(line []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.file.Write(line)
}

func (h *historyFile) Close() error { return h.file.Close() }

// notifyJudge passes on an event that was written.
func (h *historyFile) notifyJudge(e history.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.revised {
		h.judge.See(e)
		return
	}
	h.unseen = append(h.unseen, e)
}

// revise replaces the description. It renames a complete copy, so a kill at any moment loses no event.
func (h *historyFile) revise(about history.Test) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	written, err := os.ReadFile(h.path)
	if err != nil {
		return err
	}

	var text bytes.Buffer
	first := history.NewLog(&text, func() time.Duration { return 0 }).Append(history.Event{
		Process: history.Controller, Kind: history.Note, F: history.FTest, Value: observe.Encode(about),
	})
	_, rest, _ := bytes.Cut(written, []byte("\n"))
	text.Write(rest)

	file, err := replaceFile(h.path, text.Bytes())
	if err != nil {
		return fmt.Errorf("revise the description of the run: %w", err)
	}
	old := h.file
	h.file = file

	for i, e := range h.unseen {
		if i == 0 {
			e = first
		}
		h.judge.See(e)
	}
	h.unseen = nil
	h.revised = true
	return old.Close()
}

// replaceFile writes a file atomically, and leaves it open for appending.
func replaceFile(path string, content []byte) (*os.File, error) {
	file, err := os.OpenFile(path+".tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return nil, err
	}

	_, err = file.Write(content)
	if err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close(), os.Remove(file.Name()))
	}
	return file, nil
}
