// Package nodelog stores the output of nodes, and splits it into lines.
package nodelog

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/secret"
)

const (
	// MaxQuoted limits the length of a log line that is quoted in the history or in an error.
	MaxQuoted = 400
	// maxSize limits one log file. A [Tap] in front of it still sees all output.
	maxSize = 64 << 20
	// tailSize and tailLines limit the end of a log that is kept in memory.
	tailSize  = 8 << 10
	tailLines = 5
	// timestampWindow is how far into a line a timestamp is looked for.
	timestampWindow = 300
)

// Files are the log files of a run, by node.
type Files map[string]*File

// Create creates a log file for each node in dir.
func Create(dir string, nodes []string) (Files, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	files := Files{}
	for _, name := range nodes {
		f, err := os.Create(filepath.Join(dir, name+".log"))
		if err != nil {
			return nil, errors.Join(err, files.Close())
		}
		files[name] = &File{file: f, room: maxSize}
	}
	return files, nil
}

// Close closes all files.
func (files Files) Close() (err error) {
	for _, f := range files {
		err = errors.Join(err, f.close())
	}
	if err != nil {
		return fmt.Errorf("close node logs: %w", err)
	}
	return nil
}

// File is a log file of limited size, without secrets. Its last lines are also kept in memory.
type File struct {
	mu      sync.Mutex
	file    *os.File
	room    int
	tail    []byte
	midLine bool // the last line is unfinished
	// held is an unfinished line, which may end within a secret.
	held []byte
	// flagError is the line in which the program refused a flag. Its usage text follows, and would fill the tail.
	flagError string
	writeErr  error // the error that ended the writing
}

func (f *File) close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.release(len(f.held))
	return errors.Join(f.writeErr, f.file.Close())
}

// flagError matches the errors of Go's flag package at the start of a program's output.
var flagError = regexp.MustCompile(
	`^(invalid (boolean )?value ".*" for (flag )?-|flag provided but not defined: |bad flag syntax: ).*`)

// Last returns the last lines that are not blank. They keep their indentation, which matters in a stack trace. If the
// program refused a flag at its first start, Last returns only that error.
func (f *File) Last() (lines []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.release(len(f.held))
	if f.flagError != "" {
		return []string{foreign.Clip(f.flagError, MaxQuoted)}
	}
	for line := range strings.Lines(strings.ToValidUTF8(string(f.tail), "\ufffd")) {
		line = strings.TrimRight(line, " \t\r\n")
		if line != "" {
			lines = append(lines, foreign.ClipLogLine(line, MaxQuoted))
		}
	}
	return lines[max(0, len(lines)-tailLines):]
}

// Write implements [io.Writer]. Output beyond the size limit is dropped, and the file says so. An error is
// left to [Files.Close], because a fleet would stop reading the output.
func (f *File) Write(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !secret.Any() {
		f.store(p)
		return len(p), nil
	}

	f.held = append(f.held, p...)
	f.release(bytes.LastIndexByte(f.held, '\n') + 1)
	if len(f.held) > maxTappedLine {
		f.release(len(f.held))
	}
	return len(p), nil
}

// release masks and stores the first n held bytes.
func (f *File) release(n int) {
	if n > 0 {
		f.store(secret.Mask(f.held[:n]))
		f.held = slices.Delete(f.held, 0, n)
	}
}

func (f *File) store(p []byte) {
	if len(f.tail) == 0 {
		f.flagError = string(flagError.Find(p))
	}
	f.tail = append(f.tail, p[max(0, len(p)-tailSize):]...)
	f.tail = slices.Delete(f.tail, 0, max(0, len(f.tail)-tailSize))
	if f.room <= 0 || f.writeErr != nil {
		return
	}
	keep := f.timestamped(p)
	keep = keep[:min(len(keep), f.room)]
	f.room -= len(keep)
	if f.room <= 0 {
		keep = fmt.Appendf(keep, "\n(sunder keeps no more than %d bytes of a node's log)\n", maxSize)
	}
	_, f.writeErr = f.file.Write(keep)
}

// timestamped adds the time to each line that has none, so that a report can show the lines around a violation.
func (f *File) timestamped(p []byte) (lines []byte) {
	now := time.Now().UTC().Format("2006-01-02T15:04:05.000Z ")
	for line := range bytes.Lines(p) {
		if !f.midLine && len(bytes.TrimSpace(line)) > 0 && !history.Timestamp.Match(line[:min(len(line), timestampWindow)]) {
			lines = append(lines, now...)
		}
		lines = append(lines, line...)
		f.midLine = line[len(line)-1] != '\n'
	}
	return lines
}
