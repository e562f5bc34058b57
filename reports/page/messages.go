package page

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/raftrules"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/view"
)

// Dimensions of a message diagram.
const (
	diagramWidth = 1100.0
	diagramLeft  = 110.0 // the times are left of it
	diagramTop   = 50.0
	diagramRow   = 36.0
	maxDiagram   = 40 // messages
)

const diagramCaption = "Time runs downwards, and not to scale. Each arrow is a message as it left its sender; a " +
	"fault may have kept it from arriving. The red one breaks the rule. Other messages are not shown."

// diagramStep is one row of a message diagram: a message, or something that happened at the node from if to is empty.
type diagramStep struct {
	at       time.Duration
	from, to string
	text     string
	culprit  bool
}

// messages renders the Raft messages that prove a violation, as a sequence diagram.
func (p *Page) messages(of string, data json.RawMessage) error {
	x, err := checking.Decode[raftrules.Exchange](data)
	if err != nil {
		return err
	}
	if len(x.Messages) == 0 {
		return errors.New("the exchange has no messages")
	}
	steps := diagramSteps(x.Messages[max(0, len(x.Messages)-maxDiagram):])
	p.Add(Evidence{
		Of: of, Heading: view.Capital(x.Anomaly.Name) + ": " + x.Anomaly.Why,
		Figures: []Figure{{drawing: drawMessages(steps), Caption: diagramCaption}},
		From:    steps[0].at, To: steps[len(steps)-1].at,
	})
	return nil
}

// diagramSteps returns the messages, the restarts between them and, for an answer that came before its sync, the
// question and the last sync.
func diagramSteps(messages []raftrules.SentMessage) (steps []diagramStep) {
	started := make(map[string]time.Duration)
	for _, sent := range messages {
		m := sent.Message
		if before, ok := started[sent.From]; ok && before < m.Started {
			steps = append(steps, diagramStep{at: m.Started, from: sent.From, text: "restarts"})
		}
		started[sent.From] = m.Started
		if sent.Culprit && m.Synced != nil && *m.Synced < m.Asked {
			question := fmt.Sprintf("append: entry %d of term %d", m.Index, m.LogTerm)
			if m.Type == history.MessageVote {
				question = fmt.Sprintf("first request for a vote in term %d", m.Term)
			}
			if *m.Synced > 0 {
				steps = append(steps, diagramStep{at: *m.Synced, from: sent.From, text: "begins its last finished sync"})
			}
			steps = append(steps, diagramStep{at: m.Asked, from: m.To, to: sent.From, text: question})
		}
		steps = append(steps, diagramStep{m.Sent, sent.From, m.To, messageLabel(m), sent.Culprit})
	}
	slices.SortStableFunc(steps, func(a, b diagramStep) int { return cmp.Compare(a.at, b.at) })
	return steps
}

func messageLabel(m history.Message) string {
	text := fmt.Sprintf("%s, term %d", m.Type, m.Term)
	switch e := m.Entry; {
	case e != nil && e.PrevTerm != 0:
		return text + fmt.Sprintf(": entry %d of term %d, after term %d, checksum %08x", e.Index, e.Term, e.PrevTerm, e.Sum)
	case e != nil:
		return text + fmt.Sprintf(": entry %d of term %d, checksum %08x", e.Index, e.Term, e.Sum)
	case m.Type == history.MessageRequestVote:
		return text + fmt.Sprintf(": last entry %d of term %d", m.Index, m.LogTerm)
	case m.Type == history.MessageAppend:
		return text + fmt.Sprintf(": commit index %d", m.Commit)
	case m.Type == history.MessageLack:
		return fmt.Sprintf("answer, term %d: lacks entry %d", m.Term, m.Index)
	case m.Type == history.MessageWait:
		return fmt.Sprintf("%d+ answers to heartbeats, term %d: lacks entries up to %d",
			history.WaitAnswers, m.Term, m.Commit)
	case m.Index > 0:
		return text + fmt.Sprintf(": up to entry %d", m.Index)
	}
	return text
}

func drawMessages(steps []diagramStep) drawing {
	var nodes []string
	for _, s := range steps {
		nodes = append(nodes, s.from, cmp.Or(s.to, s.from))
	}
	slices.SortFunc(nodes, func(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) })
	nodes = slices.Compact(nodes)
	d := drawing{
		W: diagramWidth, H: diagramTop + diagramRow*float64(len(steps)), Wide: 760,
		Label: "The Raft messages between nodes that prove the violation",
	}
	x := func(node string) float64 {
		return diagramLeft + (diagramWidth-diagramLeft)*(float64(slices.Index(nodes, node))+0.5)/float64(len(nodes))
	}
	for _, node := range nodes {
		d.text(x(node), 16, "heading", "middle", view.Clip(node, 20))
		d.line(x(node), 24, x(node), d.H, "lifeline")
	}
	for i, s := range steps {
		y, from := diagramTop+diagramRow*float64(i)+8, x(s.from)
		d.text(diagramLeft-20, y+4, "tick", "end", fmt.Sprintf("%.6f s", s.at.Seconds()))
		if s.to == "" {
			width := widthOf(s.text) + 16
			d.box(from-width/2, y-10, width, 20, "op", s.text)
			d.text(from, y+4, "inbar", "middle", s.text)
			continue
		}
		class := " message"
		if s.culprit {
			class = ""
		}
		to := x(s.to)
		back := math.Copysign(9, from-to)
		d.Paths = append(d.Paths,
			stroke{fmt.Sprintf("M%.1f %.1fH%.1f", from, y, to+back), "arrow" + class},
			stroke{fmt.Sprintf("M%.1f %.1fl%.1f -5v10Z", to, y, back), "tip" + class})
		d.text((from+to)/2, y-7, "onlines", "middle", view.Clip(s.text, 100))
	}
	return d
}
