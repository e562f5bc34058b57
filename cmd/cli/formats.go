package cli

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/robustness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/jepsen"
)

// inputFormat is the name of a kind of history file; it implements [pflag.Value].
type inputFormat string

const (
	formatAuto   inputFormat = "auto"
	formatSunder inputFormat = "sunder"
	formatJepsen inputFormat = "jepsen"
	formatLog    inputFormat = "log"
	formatText   inputFormat = "text"
	formatJSON   inputFormat = "json"
)

var formats = map[inputFormat]struct {
	about string
	read  func(r io.Reader, name string) (h *history.History, warning string, err error)
}{
	formatSunder: {"sunder's JSON lines", history.Read},
	formatJepsen: {"Jepsen's history.edn", unwarned(jepsen.ReadEDN)},
	formatLog:    {"the lines that Jepsen logs", unwarned(jepsen.ReadLog)},
	formatText:   {"Jepsen's history.txt", unwarned(jepsen.ReadText)},
	formatJSON:   {"Jepsen's operations as JSON, in one array or one per line", unwarned(jepsen.ReadJSON)},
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

func formatNames() string {
	names := []string{"auto (detect it)"}
	for _, f := range slices.Sorted(maps.Keys(formats)) {
		names = append(names, fmt.Sprintf("%s (%s)", f, formats[f].about))
	}
	return strings.Join(names, ", ")
}

func (f *inputFormat) String() string { return string(*f) }
func (f *inputFormat) Type() string   { return "string" }

func (f *inputFormat) Set(name string) error {
	if _, ok := formats[inputFormat(name)]; !ok && inputFormat(name) != formatAuto {
		return fmt.Errorf("use one of %s", formatNames())
	}
	*f = inputFormat(name)
	return nil
}

// detect guesses the format of a file from its first bytes.
func detect(start []byte) inputFormat {
	start = bytes.TrimLeft(start, " \t\r\n")
	switch {
	case jsonArray.Match(start) || isJepsenObject(start):
		return formatJSON
	case operationLine.Match(start):
		return formatText
	case len(start) == 0 || start[0] == '{' && bytes.HasPrefix(bytes.TrimLeft(start[1:], " \t"), []byte(`"`)):
		return formatSunder
	case bytes.ContainsAny(start[:1], "{[(#;"):
		return formatJepsen
	case bytes.Contains(start, []byte("jepsen.")):
		return formatLog
	default:
		return formatSunder // its reader reports the error
	}
}

// isJepsenObject reports whether a text begins with a JSON object that has Jepsen's field type, and not sunder's
// fields at and kind. The text may end within the object.
func isJepsenObject(start []byte) bool {
	d := json.NewDecoder(bytes.NewReader(start))
	if token, err := d.Token(); err != nil || token != json.Delim('{') {
		return false
	}
	has := map[json.Token]bool{}
	for d.More() {
		name, err := d.Token()
		if err != nil || d.Decode(new(json.RawMessage)) != nil {
			break
		}
		has[name] = true
	}
	return has["type"] && (!has["at"] || !has["kind"])
}

// The first bytes of a JSON array of objects, and of a line of history.txt.
var (
	jsonArray     = regexp.MustCompile(`^\[\s*(\{\s*"|\])`)
	operationLine = regexp.MustCompile(`^\S+\s+:(invoke|ok|fail|info)\s+:`)
)

// stdin is the file name that stands for standard input.
const stdin = "-"

// open reads a history from a run directory or a file, and also returns the directory.
func open(path string, from inputFormat, warnings io.Writer) (h *history.History, dir string, err error) {
	if path == stdin {
		h, err := readHistory(os.Stdin, "standard input", from, warnings)
		return h, ".", err
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, "", err
	}
	if report, ok := robustness.Containing(path); ok && from == formatAuto {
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
	if from == formatAuto && robustness.IsReport(path) {
		h, warning, err := robustness.Read(path)
		if warning != "" {
			fmt.Fprintln(warnings, "warning:", warning)
		}
		return h, path, err
	}
	return nil, "", fmt.Errorf("%s is not a run directory: it has no %s", path, history.File)
}

func openHistory(path string, from inputFormat, warnings io.Writer) (*history.History, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil {
		prepareHeap(info.Size())
	}
	return readHistory(f, path, from, warnings)
}

// readHistory reads a history in any format, plain or compressed, with a byte order mark or without.
func readHistory(f io.Reader, name string, from inputFormat, warnings io.Writer) (*history.History, error) {
	text, err := history.Unpack(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	r := bufio.NewReader(text)
	if from == formatAuto {
		start, _ := r.Peek(r.Size()) // the format's reader will report the error
		from = detect(start)
	}
	h, warning, err := formats[from].read(r, name)
	if warning != "" {
		fmt.Fprintln(warnings, "warning:", warning)
	}
	return h, err
}
