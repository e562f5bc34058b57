package page

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/internal/hang"
	"github.com/sunder-dev/sunder/reports/view"
)

// Limits of the section on a hang. The files have the whole dumps.
const (
	firstStacks = 6 // the others are collapsed together
	openStacks  = 2
	maxStacks   = 100
	maxHangs    = 20
	maxDumpText = 16 << 10
)

// hangSection shows what the nodes were doing when the cluster did not recover.
type hangSection struct {
	First, Rest []shownStack
	Left        int
	Since       time.Duration
	Lines       []shownLine
	Dumps       []shownDump
}

type shownStack struct {
	Place, Who, Frames string
	Blocked, Open      bool
}

type shownLine struct {
	Node string
	history.RepeatedLine
}

type shownDump struct {
	Node, File, Text, Err string
	Unresponsive          bool
}

// hangOf returns nil if the run recorded no hang, or was valid after all.
func (p *Page) hangOf(hangs []history.Observed[history.Hang]) *hangSection {
	if len(hangs) == 0 || p.Verdict == checking.Valid {
		return nil
	}
	groups := hang.Groups(hangs)
	s := &hangSection{Since: hangs[0].What.Since, Left: max(0, len(groups)-maxStacks)}
	for i, g := range groups[:len(groups)-s.Left] {
		if shown := showStack(g, i < openStacks); i < firstStacks {
			s.First = append(s.First, shown)
		} else {
			s.Rest = append(s.Rest, shown)
		}
	}
	for _, h := range hangs[:min(len(hangs), maxHangs)] {
		for _, l := range h.What.Lines {
			l.Line = p.aliases.Replace(l.Line)
			s.Lines = append(s.Lines, shownLine{h.Node, l})
		}
		d := shownDump{
			Node: h.Node, Text: view.Clip(h.What.Text, maxDumpText), Err: h.What.Err, Unresponsive: h.What.Unresponsive,
		}
		if slices.ContainsFunc(p.Files, func(f file) bool { return f.Path == history.DumpFile(h.Node) }) {
			d.File = history.DumpFile(h.Node)
		}
		s.Dumps = append(s.Dumps, d)
	}
	return s
}

func showStack(g hang.Group, open bool) shownStack {
	var frames strings.Builder
	for _, f := range g.Frames {
		fmt.Fprintf(&frames, "%s\n    %s\n", f.Func, f.At)
	}
	who := fmt.Sprintf("%d × %s at %s", g.Count, g.State, prose.List(g.Nodes))
	if len(g.Nodes) > 1 && g.Count > 1 {
		who = "up to " + who
	}
	return shownStack{
		Place: g.Place(), Who: who, Frames: view.Clip(frames.String(), maxDumpText), Blocked: g.Blocked, Open: open,
	}
}
