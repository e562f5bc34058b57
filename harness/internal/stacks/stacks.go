// Package stacks reads the stack dumps of Go and Java programs.
package stacks

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// These limits keep the stacks of a node within one event of a history, even if JSON escapes every byte.
const (
	maxStacks = 200
	maxFrames = 24
	maxText   = 200
)

var (
	// goHeader leaves out how long the goroutine has waited, and its labels. From Go 1.27 on, those follow the bracket.
	goHeader   = regexp.MustCompile(`^goroutine \d+ [^\[]*\[([^,\]]+?)(?:,.*| labels:.*)?\](?: \{.*\})?:$`)
	goPosition = regexp.MustCompile(`^\t(.+:\d+)(?: |$)`)
	javaHeader = regexp.MustCompile(`^\s+java\.lang\.Thread\.State: (.+)`)
	javaFrame  = regexp.MustCompile(`^\tat ([^(]+)\((.*)\)$`)

	blockedState = regexp.MustCompile(`^(sync\.(RW)?Mutex\.|chan send|BLOCKED)`)
	// Older releases of Go, and Java, have one state for these locks and for idle waits.
	lockFunc    = regexp.MustCompile(`^(sync\.\(\*(RW)?Mutex\)\.R?Lock|java\.util\.concurrent\.locks\..*\.lock)$`)
	runtimeFunc = regexp.MustCompile(`^(runtime\.|internal/|sync\.|jdk\.internal\.|java\.util\.concurrent\.locks\.)`)
)

// Parse returns the distinct stacks of a dump: first the unanswered and blocked ones, and then the most frequent. It
// skips other lines, and the threads of the runtime itself. A stack is unanswered if the name of one of its functions
// contains one of the words.
func Parse(dump []byte, words ...string) []history.Stack {
	var all []history.Stack
	positions := map[string]int{}
	for s := range threads(string(dump), words) {
		if len(s.Frames) == 0 {
			continue
		}
		id := fmt.Sprint(s)
		if _, ok := positions[id]; !ok {
			positions[id], all = len(all), append(all, s)
		}
		all[positions[id]].Count++
	}
	weight := func(s history.Stack) int {
		if s.Unanswered || s.Blocked {
			return math.MaxInt
		}
		return s.Count
	}
	slices.SortStableFunc(all, func(a, b history.Stack) int { return cmp.Compare(weight(b), weight(a)) })
	return all[:min(len(all), maxStacks)]
}

// threads yields the stack of each goroutine or thread, and some without frames.
func threads(dump string, words []string) iter.Seq[history.Stack] {
	return func(yield func(history.Stack) bool) {
		var s history.Stack
		previous := ""
		for line := range strings.SplitSeq(dump, "\n") {
			if state, ok := header(line); ok || line == "" {
				if !yield(s) {
					return
				}
				s = history.Stack{State: foreign.Clip(state, maxText), Blocked: blockedState.MatchString(state)}
			} else if function, at, ok := frame(previous, line); ok && s.State != "" {
				s.Blocked = s.Blocked || lockFunc.MatchString(function)
				names := func(word string) bool { return strings.Contains(function, word) }
				s.Unanswered = s.Unanswered || slices.ContainsFunc(words, names)
				if !runtimeFunc.MatchString(function) && len(s.Frames) < maxFrames {
					s.Frames = append(s.Frames, history.Frame{Func: foreign.Clip(function, maxText), At: foreign.Clip(at, maxText)})
				}
			}
			previous = line
		}
		yield(s)
	}
}

func header(line string) (state string, ok bool) {
	for _, pattern := range []*regexp.Regexp{goHeader, javaHeader} {
		if m := pattern.FindStringSubmatch(line); m != nil {
			return m[1], true
		}
	}
	return "", false
}

// frame reads a frame that ends with a line. In Go, the previous line has the function and its arguments.
func frame(previous, line string) (function, at string, ok bool) {
	if m := javaFrame.FindStringSubmatch(line); m != nil {
		return m[1], m[2], true
	}
	m, arguments := goPosition.FindStringSubmatch(line), strings.LastIndexByte(previous, '(')
	if m == nil || arguments < 1 || strings.HasPrefix(previous, "created by ") {
		return "", "", false
	}
	return previous[:arguments], m[1], true
}
