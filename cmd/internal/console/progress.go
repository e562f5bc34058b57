package console

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// logInterval is the time between progress lines when the output is not a terminal.
const logInterval = 10 * time.Second

// Progress shows how a run is going. On a terminal it redraws one line; elsewhere it prints a line for each phase and
// every ten seconds. It is safe for concurrent use.
type Progress struct {
	out      Printer
	terminal bool

	mu        sync.Mutex
	phase     history.Phase
	next      time.Duration // when the next line is due
	drawn     bool          // the cursor is at the end of the progress line
	announced bool          // the first violation was printed
}

// NewProgress returns a display that writes to w.
func NewProgress(w io.Writer) *Progress { return &Progress{out: New(w), terminal: IsTerminal(w)} }

// Update shows the latest state.
func (d *Progress) Update(p harness.Progress) {
	d.mu.Lock()
	defer d.mu.Unlock()
	leader := cmp.Or(p.Leader, "-")
	if p.Term > 0 {
		leader += fmt.Sprintf(" term %d", p.Term)
	}
	// A compare-and-set that found another value got a correct answer, so it counts as completed.
	text := fmt.Sprintf("%6.1f s  %-7s  %d completed  %d without effect  %d indeterminate  leader %s  %s",
		p.Elapsed.Seconds(), p.Phase, p.OK+p.Mismatch, p.Fail-p.Mismatch, p.Info, leader,
		cmp.Or(strings.Join(p.Faults, ", "), "no fault"))
	if f := p.Finding; f != nil && !d.announced {
		d.erase()
		when := ""
		if f.At != history.Never {
			when = fmt.Sprintf(" at %.1f s", f.At.Seconds())
		}
		d.out.Linef("Checker %s found a violation%s: %s", f.Checker, when, f.Why)
		d.announced = true
	}
	text = EscapeLine(text)
	switch {
	case d.terminal: // a line that wraps cannot be redrawn
		fmt.Fprint(d.out, ClearLine, clip(text, d.out.Width-1))
		d.drawn = true
	case p.Phase != d.phase || p.Elapsed >= d.next:
		fmt.Fprintln(d.out, text)
		d.phase, d.next = p.Phase, p.Elapsed+logInterval
	}
}

// End erases the progress line, so that other output can follow.
func (d *Progress) End() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.erase()
}

func (d *Progress) erase() {
	if d.drawn {
		fmt.Fprint(d.out, ClearLine)
		d.drawn = false
	}
}

// CheckProgress returns a callback for checkers that prints a line every few seconds, if a check takes that long.
func CheckProgress(w io.Writer) func(checker string, done, of int) {
	const interval = 3 * time.Second
	var mu sync.Mutex
	var start time.Time // set by the first call, because a whole run may come before the check
	next := interval
	return func(checker string, done, of int) {
		mu.Lock()
		defer mu.Unlock()
		if start.IsZero() {
			start = time.Now()
		}
		if elapsed := time.Since(start); elapsed >= next && done < of {
			fmt.Fprintf(w, "%6.1f s  checking %s: %d of %d keys done\n", elapsed.Seconds(), checker, done, of)
			next = elapsed + interval
		}
	}
}
