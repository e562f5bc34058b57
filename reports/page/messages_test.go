package page

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/raftrules"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestMessageDiagram(t *testing.T) {
	vote := func(to string, sent, started time.Duration) raftrules.SentMessage {
		m := history.Message{Type: history.MessageVote, To: to, Term: 4, Sent: sent, Started: started}
		return raftrules.SentMessage{From: "n2", Message: m, Culprit: started > 0}
	}
	ack := history.Message{
		Type: history.MessageAck, To: "n1", Term: 4, Index: 9, LogTerm: 4, Sent: 30, Asked: 20, Synced: new(time.Duration(10)),
	}
	for _, c := range []struct {
		messages []raftrules.SentMessage
		nodes    []string
		rows     []string
	}{
		{
			[]raftrules.SentMessage{vote("n10", 10, 0), vote("n1", 30, 20)},
			[]string{"n1", "n2", "n10"},
			[]string{"vote, term 4", "restarts", "vote, term 4"},
		},
		{
			[]raftrules.SentMessage{{From: "n2", Message: ack, Culprit: true}},
			[]string{"n1", "n2"},
			[]string{"begins its last finished sync", "append: entry 9 of term 4", "ack, term 4: up to entry 9"},
		},
	} {
		data, err := json.Marshal(raftrules.Exchange{Messages: c.messages})
		require.NoError(t, err)
		p := &Page{}
		require.NoError(t, Default()[raftrules.KindMessages](p, "wire", data))
		var nodes, rows, arrows []string
		d := p.Evidence[0].Figures[0].drawing
		for _, text := range d.Texts {
			if text.Class == "heading" {
				nodes = append(nodes, text.Text)
			} else if text.Class != "tick" {
				rows = append(rows, text.Text)
			}
		}
		for _, path := range d.Paths {
			arrows = append(arrows, path.Class)
		}
		require.Equal(t, c.nodes, nodes)
		require.Equal(t, c.rows, rows)
		require.Equal(t, []string{"arrow message", "tip message", "arrow", "tip"}, arrows, "only the culprit is red")
	}
	require.Error(t, new(Page).messages("wire", []byte(`{}`)))
}
