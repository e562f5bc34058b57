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

// A report is the lines that a program has printed about one crash. It is open unless it is empty.
type report struct {
	lines []string
	stray int
}

func (r *report) add(line []byte) {
	if len(r.lines) == maxLines {
		r.lines = append(r.lines[:maxLines/2], r.lines[maxLines/2+1:]...)
	}
	r.lines = append(r.lines, foreign.ClipLogLine(string(line), maxLine))
}

// A Reader collects the stack that follows a line that announces a crash. The zero value expects none.
type Reader struct{ report }

// stackLine matches the lines that can continue such a report.
var stackLine = regexp.MustCompile(
	`^(\s|$|goroutine \d|\[signal |created by |note: |stack backtrace:)|` + goCall.String())

// Begin opens a report.
func (r *Reader) Begin(line []byte) { r.report = report{lines: []string{string(line)}} }

// Add reads the next line, and reports whether it has completed a report.
func (r *Reader) Add(line []byte) (complete bool) {
	if r.lines == nil {
		return false
	}
	line = bytes.TrimSuffix(line, []byte("\r"))
	r.add(line)
	if !stackLine.Match(line) {
		r.stray++
	}
	isLast := bytes.HasPrefix(line, []byte("created by ")) || bytes.HasPrefix(line, []byte("note: "))
	return isLast || r.stray > maxStrayLines
}

// End closes the open report, and returns its stack. That is empty if there is none.
func (r *Reader) End() Stack {
	if r.lines == nil {
		return Stack{}
	}
	defer func() { r.report = report{} }()
	return Parse(r.lines)
}

// Exceptions follows the exceptions that a Python or Java program prints. A program may print one and go on, so an
// exception is a crash only if it ends the output or the main thread. The zero value has read nothing.
type Exceptions struct {
	report
	// name is the line that names the exception, and is empty while that is still to come.
	name string
	// passed says that the program has logged something else since, and main that the exception has reached the top of
	// the main thread.
	passed, main bool
	// grouped says that the report is of a Python exception group. Its first member stands for it, since the others may
	// be consequences. firstEnded says that this member has been read.
	grouped, firstEnded bool
	// chained says that the next traceback is of an exception that this one has led to. ignored says that it is of one
	// that Python has ignored, as in a destructor.
	chained, ignored bool
}

var (
	pythonException = regexp.MustCompile(`^[A-Za-z_][\w.]*(: |$)`)
	pythonChain     = regexp.MustCompile(`^(The above exception was the direct cause|During handling of the above)`)
	groupMargin     = regexp.MustCompile(`^ +(\| ?|\+-.*)`)
)

// Add reads the next line, and reports whether it is a part of the exception.
func (e *Exceptions) Add(line []byte) (isPart bool) {
	line = bytes.TrimSuffix(line, []byte("\r"))
	inGroup := e.grouped && groupMargin.Match(line)
	if inGroup {
		e.firstEnded = e.firstEnded || bytes.HasPrefix(bytes.TrimSpace(line), []byte("+--"))
		if e.firstEnded {
			return !e.passed
		}
		line = groupMargin.ReplaceAll(line, nil)
	}
	inMainGroup := inGroup && e.main

	isPython := bytes.HasSuffix(line, []byte(pythonHeader))
	indented := len(line) == 0 || line[0] == ' ' || line[0] == '\t'
	switch {
	case bytes.HasPrefix(line, []byte("Exception ignored ")):
		e.ignored = true
		return false
	case e.ignored: // up to the line that names it
		e.ignored = isPython || indented
		return false
	case bytes.HasPrefix(line, []byte(javaHeader)):
		*e = Exceptions{}
		_, e.name, _ = strings.Cut(string(line[len(javaHeader):]), `" `)
		e.main = bytes.HasPrefix(line, []byte(javaHeader+`main"`))
	case isPython && e.chained:
		e.name = ""
		e.chained = false
	case isPython:
		*e = Exceptions{}
	case e.lines == nil:
		return false
	case pythonChain.Match(line):
		e.chained = true
		e.passed = false
		if e.firstEnded { // released signatures name what a group has led to by its message alone
			e.lines = e.lines[:1]
		}
	case e.name == "" && pythonException.Match(line):
		e.name = string(line)
		e.passed = false
	case javaFrame.Match(line), bytes.HasPrefix(line, []byte(javaCause)):
		e.passed = false
	case !indented:
		e.passed = true
		e.stray++
		if e.stray > maxStrayLines {
			*e = Exceptions{}
		}
		return false
	}

	if isPython {
		e.grouped = inGroup || bytes.HasPrefix(line, []byte("  + Exception Group "))
		e.firstEnded = false
		e.main = inMainGroup
	}
	e.main = e.main || bytes.HasSuffix(line, []byte(", in <module>"))
	e.add(line)
	return !e.passed
}

// Last returns the exception with which the output ends: the line that names it, and its stack. The line is empty if
// there is none. After an exception of the main thread, other lines may follow: the rest of its message, its notes, or
// how the program shuts down.
func (e *Exceptions) Last() (name string, s Stack) {
	if e.name == "" || e.passed && !e.main {
		return "", Stack{}
	}
	return e.name, Parse(e.lines)
}
