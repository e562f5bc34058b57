package nodelog

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strings"
)

// RaceSummary begins the line that sums up a report of Go's race detector. The two functions follow.
const RaceSummary = raceHeader + " between "

const raceHeader = "WARNING: DATA RACE"

var (
	// raceAccess matches the heading of one of the two stacks: "Previous write at 0x00c000012345 by goroutine 7:".
	raceAccess = regexp.MustCompile(`^[A-Za-z ]+ at 0x[0-9a-f]+ by .*:$`)
	// raceFrame matches a function of a stack.
	raceFrame = regexp.MustCompile(`^  (\S.*)\(\)$`)
	// helperFrame matches the functions that access memory for their callers, as for a map or a copy.
	helperFrame = regexp.MustCompile(`^(runtime|reflect|sync|sync/atomic|internal/[^.]*)\.`)
)

// maxFunction limits the name of a function in a summary.
const maxFunction = 100

// A raceReport reads the reports of the race detector. Other goroutines may log in between their lines.
type raceReport struct {
	open    bool
	inStack bool     // the top frame of the current stack is still to come
	tops    []string // of the stacks so far
}

// add reads a line. It returns the summary of a report once it has seen the top frames of both accesses, and else nil.
func (r *raceReport) add(line []byte) (summary []byte) {
	switch {
	case string(line) == raceHeader:
		*r = raceReport{open: true}
	case !r.open:
	case !r.inStack:
		r.inStack = raceAccess.Match(line)
	case len(bytes.TrimSpace(line)) == 0: // the detector could not restore the stack, or it has only helpers
		return r.top("unknown")
	default:
		if m := raceFrame.FindSubmatch(line); m != nil && !helperFrame.Match(m[1]) {
			name, _, _ := strings.Cut(string(m[1]), "[") // type arguments
			name = strings.NewReplacer("(*", "", "(", "", ")", "").Replace(path.Base(name))
			return r.top(name[:min(len(name), maxFunction)])
		}
	}
	return nil
}

// top records the top frame of a stack. The summary sorts the two, because either access may come first.
func (r *raceReport) top(function string) (summary []byte) {
	r.inStack, r.tops = false, append(r.tops, function)
	if len(r.tops) < 2 {
		return nil
	}
	r.open = false
	slices.Sort(r.tops)
	return []byte(RaceSummary + strings.Join(r.tops, " and "))
}
