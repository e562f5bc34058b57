// Package console formats what the command line prints for people: wrapped text, the progress of a run, and its
// summary. It escapes all text, because histories and server logs may contain sequences that a terminal or a CI system
// would obey.
package console

import (
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/mitchellh/go-wordwrap"
	"golang.org/x/term"

	"github.com/sunder-dev/sunder/checkers/checking"
)

// ClearLine makes a terminal erase the current line, so that it can be redrawn.
const ClearLine = "\r\x1b[2K"

// minColumn is the least width of a wrapped column. Narrower text is harder to read than text that overflows.
const minColumn = 30

// Printer writes escaped text, wrapped at words.
type Printer struct {
	io.Writer
	// Width is the number of columns. If it is 0, lines are not wrapped, so that each can be found with grep.
	Width int
}

// New returns a printer as wide as $COLUMNS says, or else as wide as the terminal. Without either it does not wrap.
func New(w io.Writer) Printer {
	width, err := strconv.Atoi(os.Getenv("COLUMNS"))
	if f, ok := w.(*os.File); ok && err != nil {
		width, _, _ = term.GetSize(int(f.Fd())) // fails unless f is a terminal
	}
	return Printer{w, max(width, 0)}
}

// IsTerminal reports whether w writes to a terminal.
func IsTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// Linef prints one logical line.
func (p Printer) Linef(format string, args ...any) { p.Item("", fmt.Sprintf(format, args...)) }

// Item prints a label and one logical line, whose continuation lines are aligned after the label. The label is not
// escaped.
func (p Printer) Item(label, text string) { p.item(label, utf8.RuneCountInString(label), text) }

// item takes the label's width separately, because colour codes take no columns.
func (p Printer) item(label string, indent int, text string) {
	text = EscapeLine(text)
	if p.Width > 0 { // wrapping may move a CI command to the start of a line, so escape again
		text = escape(wordwrap.WrapString(text, uint(p.column(indent))))
	}
	line := label + strings.ReplaceAll(text, "\n", "\n"+strings.Repeat(" ", indent))
	fmt.Fprintln(p, strings.TrimRight(line, " "))
}

// column returns the width that is left after an indent, or 0 if there is no limit.
func (p Printer) column(indent int) int {
	if p.Width == 0 {
		return 0
	}
	return max(p.Width-indent, minColumn)
}

// Row is a row of [Printer.Table].
type Row struct{ Name, Text string }

// Table prints indented rows with their texts aligned. A row with an empty name continues the one before.
func (p Printer) Table(rows []Row) {
	width := 0
	for _, r := range rows {
		width = max(width, utf8.RuneCountInString(r.Name))
	}
	for _, r := range rows {
		p.Item(fmt.Sprintf("  %-*s  ", width, EscapeLine(r.Name)), r.Text)
	}
}

// clip shortens text to at most width characters, at the end of a word if possible. A width of 0 means no limit.
func clip(text string, width int) string {
	runes := []rune(text)
	if width <= 0 || len(runes) <= width {
		return text
	}
	head := string(runes[:width-1])
	if end := strings.LastIndexByte(string(runes[:width]), ' '); end > 0 {
		head = strings.TrimRight(text[:end], " ,;:")
	}
	return head + "…"
}

// colour gives text the colour of a verdict on terminals, unless NO_COLOR is set (https://no-color.org).
func (p Printer) colour(v checking.Verdict, text string) string {
	if !IsTerminal(p.Writer) || os.Getenv("NO_COLOR") != "" || os.Getenv("TERM") == "dumb" {
		return text
	}
	code := map[checking.Verdict]string{checking.Valid: "32", checking.Invalid: "31", checking.Unknown: "33"}[v]
	return "\x1b[1;" + code + "m" + text + "\x1b[0m"
}

// Warn prints the first few warnings about a flag or a file, and counts the others.
func Warn(w io.Writer, about string, warnings []string) {
	const most = 10
	if more := len(warnings) - most; more > 0 {
		warnings = append(warnings[:most:most], fmt.Sprintf("and %d more", more))
	}
	for _, warning := range warnings {
		fmt.Fprintln(w, "warning:", EscapeLine(about+": "+warning))
	}
}
