// Package input reads the history that a user names: a run directory, or a file in any supported format.
package input

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/robustness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/jepsen"
)

// Format is the name of a kind of history file; it implements [pflag.Value].
type Format string

// The formats. Auto detects one of the others.
const (
	Auto   Format = "auto"
	Sunder Format = "sunder"
	Jepsen Format = "jepsen"
	Log    Format = "log"
	Text   Format = "text"
	JSON   Format = "json"
)

var formats = map[Format]struct {
	about string
	read  func(r io.Reader, name string) (h *history.History, warning string, err error)
}{
	Sunder: {"sunder's JSON lines", history.Read},
	Jepsen: {"Jepsen's history.edn", unwarned(jepsen.ReadEDN)},
	Log:    {"the lines that Jepsen logs", unwarned(jepsen.ReadLog)},
	Text:   {"Jepsen's history.txt", unwarned(jepsen.ReadText)},
	JSON:   {"Jepsen's operations as JSON, in one array or one per line", unwarned(jepsen.ReadJSON)},
}

// unwarned adapts a reader that returns no warnings.
func unwarned(
	read func(io.Reader, string) (*history.History, error),
) func(io.Reader, string) (*history.History, string, error) {
	return func(r io.Reader, name string) (*history.History, string, error) {
		h, err := read(r, name)
		return h, "", err
	}
}

// FormatNames lists the formats for the help.
func FormatNames() string {
	names := []string{"auto (detect it)"}
	for _, f := range slices.Sorted(maps.Keys(formats)) {
		names = append(names, fmt.Sprintf("%s (%s)", f, formats[f].about))
	}
	return strings.Join(names, ", ")
}

func (f *Format) String() string { return string(*f) }
func (f *Format) Type() string   { return "string" }

func (f *Format) Set(name string) error {
	if _, ok := formats[Format(name)]; !ok && Format(name) != Auto {
		return fmt.Errorf("use one of %s", FormatNames())
	}
	*f = Format(name)
	return nil
}

// stdin is the file name that stands for standard input.
const stdin = "-"

// Open reads a history from a run directory or a file, and also returns the directory.
func Open(path string, from Format, warnings io.Writer) (h *history.History, dir string, err error) {
	if path == stdin {
		h, err := Read(os.Stdin, "standard input", from, warnings)
		return h, ".", err
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, "", err
	}
	if report, ok := robustness.Containing(path); ok && from == Auto {
		return nil, "", fmt.Errorf("%s has only one client of an etcd robustness test: check the whole report, %s",
			path, report)
	}
	if !info.IsDir() {
		h, err := openHistory(path, from, warnings)
		return h, filepath.Dir(path), err
	}
	for _, name := range append(history.Files(), "history.edn", "history.txt") {
		h, err := openHistory(filepath.Join(path, name), from, warnings)
		if !errors.Is(err, os.ErrNotExist) {
			return h, path, err
		}
	}
	if from == Auto && robustness.IsReport(path) {
		h, warning, err := robustness.Read(path)
		if warning != "" {
			fmt.Fprintln(warnings, "warning:", warning)
		}
		return h, path, err
	}
	return nil, "", fmt.Errorf("%s is not a run directory: it has no %s", path, history.File)
}

func openHistory(path string, from Format, warnings io.Writer) (*history.History, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil {
		prepareHeap(info.Size())
	}
	return Read(f, path, from, warnings)
}

// Read reads a history in any format, plain or compressed, with a byte order mark or without.
func Read(f io.Reader, name string, from Format, warnings io.Writer) (*history.History, error) {
	text, err := history.Unpack(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if from == Auto {
		from, text = detect(text)
	}
	h, warning, err := formats[from].read(text, name)
	if warning != "" {
		fmt.Fprintln(warnings, "warning:", warning)
	}
	return h, err
}

// ViewOf returns the part of a history that belongs to a workload, or all of it if no workload is named.
func ViewOf(h *history.History, workload string) (*history.History, error) {
	if workload == "" {
		return h, nil
	}
	for _, view := range h.ByWorkload() {
		if t, _ := view.Test(); t.Workload == workload {
			return view, nil
		}
	}
	t, _ := h.Test()
	if t.Workload == "" {
		return nil, errors.New("--workload: the history does not say which workloads it has")
	}
	return nil, fmt.Errorf("--workload: the history has no workload %q; it has %q", workload, t.Workload)
}
