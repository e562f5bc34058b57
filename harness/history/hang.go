package history

import (
	"fmt"
	"slices"
	"time"
)

// FHang is the Observer's note on a node, after a failed [Probe] or at the end of a run in which some member did not
// recover: a [Hang].
const FHang = "hang"

// Hang says what a node was doing while the cluster, or a part of it, did not serve. It does not affect the verdict.
type Hang struct {
	// Unresponsive says that the last call to this node timed out, or that it failed a [Probe] or its [Leadership].
	Unresponsive bool `json:"unresponsive,omitempty"`
	// Lines are the node's most frequent log lines after Since, when the cluster last acknowledged a write.
	Since time.Duration  `json:"since_ns"`
	Lines []RepeatedLine `json:"lines,omitempty"`
	// Warnings are its most frequent warnings and errors after the last heal, even if others acknowledged writes.
	Warnings []RepeatedLine `json:"warnings,omitempty"`
	// Stacks are the distinct stacks of its dump, the unanswered and blocked ones first. Text is the start of a dump in
	// an unknown format, and Err says why the dump is missing or incomplete.
	Stacks []Stack `json:"stacks,omitempty"`
	Text   string  `json:"text,omitempty"`
	Err    string  `json:"err,omitempty"`
}

// RepeatedLine is the first of Count log lines that differ only in words with digits.
type RepeatedLine struct {
	Count int    `json:"count"` // how many lines differ only in words with digits
	Line  string `json:"line"`  // the first of them
}

// Stack stands for Count goroutines or threads that have the same state and frames.
type Stack struct {
	Count int    `json:"count"` // how many goroutines or threads have this stack
	State string `json:"state"` // their state
	// Blocked says that they wait for a lock or to send on a channel, which idle ones seldom do.
	Blocked bool `json:"blocked,omitempty"`
	// Unanswered says that they are inside the functions of a kind of call that times out.
	Unanswered bool `json:"unanswered,omitempty"`
	// Frames are the calls, from the innermost one outside the language's runtime and its locks. There is at least one.
	Frames []Frame `json:"frames"`
}

// Frame is a function, and the file and line at which it stands.
type Frame struct {
	Func string `json:"func"` // the function
	At   string `json:"at"`   // the file and line
}

// DumpFile returns the path of a node's whole stack dump within the run directory.
func DumpFile(node string) string { return LogDir + "/" + node + ".stacks.txt" }

func (r *noteReader) hang(i int, rec *record, node string) error {
	h, err := Strictly[Hang](r.h.valueOf(rec).Text(), "since_ns")
	switch {
	case err != nil:
		return fmt.Errorf("the hang of %s: %w", quote(node), err)
	case slices.ContainsFunc(h.Stacks, func(s Stack) bool { return s.Count < 1 || len(s.Frames) == 0 }):
		return fmt.Errorf("the hang of %s has an empty stack", quote(node))
	}
	r.Hangs = append(r.Hangs, Observed[Hang]{i, rec.at, node, h})
	return nil
}
