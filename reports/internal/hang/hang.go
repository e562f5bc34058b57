// Package hang groups the stacks of a cluster that did not recover, and puts the likely causes first.
package hang

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// Group is a stack that occurs at some nodes. Its Count is the highest at any of them.
type Group struct {
	history.Stack
	Nodes []string
	// unresponsive and responsive say what kinds of nodes these are.
	unresponsive, responsive bool
}

// Place names the innermost frame briefly: "main.(*store).flush (main.go:40)".
func (g Group) Place() string {
	return fmt.Sprintf("%s (%s)", path.Base(g.Frames[0].Func), path.Base(g.Frames[0].At))
}

// Groups returns the distinct stacks of all nodes. A few stacks of unanswered calls come first. Of the rest, blocked
// ones come first, and within each kind those that only unresponsive nodes have.
//
// A dump does not say who holds a lock. But only one goroutine can be past a lock, while all others queue up before it,
// so the rarest blocked stacks come first. Of the others the commonest do, because requests pile up where they hang.
func Groups(hangs []history.Observed[history.Hang]) []Group {
	var all []Group
	positions := map[string]int{}
	for _, h := range hangs {
		for _, s := range h.What.Stacks {
			id := fmt.Sprint(s.State, s.Frames)
			if _, ok := positions[id]; !ok {
				positions[id], all = len(all), append(all, Group{Stack: s})
			}
			g := &all[positions[id]]
			g.Count, g.Nodes = max(g.Count, s.Count), append(g.Nodes, h.Node)
			g.unresponsive, g.responsive = g.unresponsive || h.What.Unresponsive, g.responsive || !h.What.Unresponsive
		}
	}
	slices.SortStableFunc(all, func(a, b Group) int {
		byCount := cmp.Compare(b.Count, a.Count)
		if a.Blocked {
			byCount = -byCount
		}
		return cmp.Or(trueFirst(a.Blocked, b.Blocked), trueFirst(a.unresponsive, b.unresponsive),
			trueFirst(!a.responsive, !b.responsive), byCount)
	})

	var first, rest []Group
	for _, g := range all {
		if g.Unanswered && len(first) < mostUnanswered {
			first = append(first, g)
		} else {
			rest = append(rest, g)
		}
	}
	return append(first, rest...)
}

// mostUnanswered keeps the blocked stacks in sight when a deadlock makes every kind of call hang.
const mostUnanswered = 3

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
