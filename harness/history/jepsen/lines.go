package jepsen

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// logger matches the namespaces that log operations.
var logger = regexp.MustCompile(`jepsen\.(util|print)`)

// ReadLog reads the lines that Jepsen logs for each operation, such as `INFO  jepsen.util - 0  :invoke  :write  3`.
// Since Jepsen 0.3.12 the logger is jepsen.print. Other lines are skipped. The order of the lines is the only clock.
func ReadLog(r io.Reader, name string) (*history.History, error) {
	return readLines(r, name, "INFO  jepsen.util - 0  :invoke  :write  3", logged)
}

// logged returns the operation in a line of a log, if there is one.
func logged(line []byte) ([]byte, bool) {
	at := logger.FindIndex(line)
	if at == nil {
		return nil, false
	}
	rest := line[at[1]:]
	rest = bytes.TrimLeft(bytes.TrimPrefix(rest, []byte(":")), " \t") // the format of Jepsen 0.2
	rest = bytes.TrimLeft(bytes.TrimPrefix(rest, []byte("-")), " \t")
	return rest, begins(rest)
}

// ReadText reads a history.txt, which Jepsen writes beside each history.edn, with lines such as `0  :invoke  :write
// 3`. The error of a :fail or :info may continue on further lines, which are skipped.
func ReadText(r io.Reader, name string) (*history.History, error) {
	inError := false
	return readLines(r, name, "0  :invoke  :write  3", func(line []byte) ([]byte, bool) {
		line = bytes.TrimLeft(line, " \t")
		s := &scanner{buf: line}
		process := s.token()
		_ = s.space() // readLines reports the errors of an operation
		kind := s.token()
		known := kinds[string(kind)]
		numbered := natural(process) && bytes.HasPrefix(kind, []byte(":")) // an operation, though perhaps a malformed one
		if len(bytes.TrimSpace(line)) == 0 || inError && known == 0 && !numbered {
			return nil, false
		}
		inError = known == history.Fail || known == history.Info
		return line, true
	})
}

// begins reports whether a log line starts like an operation: with a process, which is a number or a keyword, or with
// any word and a type.
func begins(line []byte) bool {
	s := &scanner{buf: line}
	process := string(s.token())
	if _, err := strconv.Atoi(process); err == nil || strings.HasPrefix(process, ":") {
		return true
	}
	return s.space() == nil && kinds[string(s.token())] != 0
}

// readLines reads one operation from each line. The function part returns the operation in a line, if there is one.
func readLines(r io.Reader, name, example string, part func(line []byte) ([]byte, bool)) (*history.History, error) {
	var ops []operation
	var named processes
	w := &window{r: r, line: 1}
	for ended := false; !ended; {
		err := w.next(func() error {
			line := w.buf[w.pos:]
			if end := bytes.IndexByte(line, '\n'); end >= 0 {
				line = line[:end+1]
			}
			w.pos += len(line)
			ended = len(line) == 0
			if ended {
				return nil
			}
			rest, ours := part(line)
			if !ours {
				return nil
			}
			if rest[len(rest)-1] != '\n' {
				return errors.New("the last line has no newline, so it may be truncated; add one if it is complete")
			}
			s := &scanner{buf: rest}
			number, client := named.number(string(s.token()))
			if !client {
				return nil
			}
			o := operation{process: number, time: -1, pos: w.lineAt(w.pos - 1)}
			var err error
			o.err, err = o.fromLine(s)
			ops = append(ops, o)
			return err
		})
		if w.broken != nil {
			return nil, fmt.Errorf("%s: %w", name, w.broken)
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, w.lineAt(w.pos-1), err)
		}
	}
	if len(ops) == 0 {
		return nil, fmt.Errorf("%s: no line is an operation such as %s", name, example)
	}
	return build(ops, named, otherFields{}, name)
}

// fromLine reads the fields after the process, and returns the operation's error text.
func (o *operation) fromLine(s *scanner) (note string, err error) {
	if err := s.space(); err != nil {
		return "", err
	}
	kind, known := kinds[string(s.token())]
	if err := s.space(); err != nil {
		return "", err
	}
	f := s.token()
	if !known || len(f) < 2 || f[0] != ':' {
		return "", errors.New("a process must be followed by :invoke, :ok, :fail or :info, and a keyword")
	}
	o.kind, o.f = kind, string(f[1:])
	if o.value, err = s.value(nil); err != nil {
		return "", err
	}
	o.readsSet = s.readsSet
	rest := bytes.TrimSpace(s.buf[s.pos:])
	switch {
	case kind == history.Fail || kind == history.Info:
		return string(bytes.TrimSpace(append(o.value, s.buf[s.pos:]...))), nil
	case len(rest) > 0:
		return "", fmt.Errorf("unexpected text after the value: %.40q", rest)
	}
	return "", nil
}
