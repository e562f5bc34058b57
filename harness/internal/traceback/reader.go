package traceback

import (
	"bytes"
	"regexp"
	"strings"

	"github.com/sunder-dev/sunder/harness/foreign"
)

const (
	// maxLines allows for the hundred frames that Go prints, with two lines each. A longer report loses its middle.
	maxLines = 256
	// maxLine limits the lines after the first. That one may be JSON with a whole stack.
	maxLine = 400
	// maxStrayLines is how many other lines may come within a report, or after it. Other threads log too, and a message
	// can have several lines.
	maxStrayLines = 10
)

// reportLine matches the lines that can continue a report.
var reportLine = regexp.MustCompile(`^(\s|$|goroutine \d|\[signal |created by |note: |stack backtrace:|` +
	javaCause + `)|` + goCall.String())

// A Reader collects the reports in the output of one process. The zero value has read nothing.
type Reader struct {
	lines []string // of the open report, if any
	stray int
	// uncaught says that the report is of an exception. A program may print one and go on, so it is a crash only if the
	// process then exits.
	uncaught bool
}

// Begin opens the report of a crash that a line announces.
func (r *Reader) Begin(line []byte) { *r = Reader{lines: []string{string(line)}} }

// Add reads any other line, and reports whether it has completed the report of an announced crash.
func (r *Reader) Add(line []byte) (complete bool) {
	line = bytes.TrimSuffix(line, []byte("\r"))
	announced := r.lines != nil && !r.uncaught
	if !announced && (bytes.HasSuffix(line, []byte(pythonHeader)) || bytes.HasPrefix(line, []byte(javaHeader))) {
		*r = Reader{lines: []string{string(line)}, uncaught: true}
		return false
	}
	if r.lines == nil {
		return false
	}

	if len(r.lines) == maxLines {
		r.lines = append(r.lines[:maxLines/2], r.lines[maxLines/2+1:]...)
	}
	r.lines = append(r.lines, foreign.ClipLogLine(string(line), maxLine))
	if !reportLine.Match(line) {
		r.stray++
	}

	over := r.stray > maxStrayLines
	if over && r.uncaught {
		*r = Reader{}
	}
	isLast := bytes.HasPrefix(line, []byte("created by ")) || bytes.HasPrefix(line, []byte("note: "))
	return announced && (over || isLast)
}

// Announced closes the report of an announced crash, and returns its stack. That is empty if no such report is open.
func (r *Reader) Announced() Stack {
	if r.lines == nil || r.uncaught {
		return Stack{}
	}
	defer func() { *r = Reader{} }()
	return Parse(r.lines)
}

// Uncaught returns the exception with which the output ends: the line that names it, and its stack. The line is empty
// if there is none.
func (r *Reader) Uncaught() (exception string, s Stack) {
	if !r.uncaught {
		return "", Stack{}
	}
	if thread, ok := strings.CutPrefix(r.lines[0], javaHeader); ok {
		_, exception, _ = strings.Cut(thread, `" `)
		return exception, Parse(r.lines)
	}
	for _, line := range r.lines[1:] {
		if pythonException.MatchString(line) {
			return line, Parse(r.lines)
		}
	}
	return "", Stack{}
}

// InException reports whether the output so far ends with an exception, or a part of it.
func (r *Reader) InException() bool { return r.uncaught && r.stray <= 1 }

var pythonException = regexp.MustCompile(`^[A-Za-z_][\w.]*(: |$)`)
