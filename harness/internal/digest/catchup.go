package digest

import (
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// neglect counts the heartbeats that a follower has answered while it lagged and the leader sent it nothing else.
type neglect struct {
	answers int
	since   time.Time // of the first answer that no note covers yet
	// installing says that the follower was last sent a snapshot, which may take it any time to install.
	installing bool
}

// maxWaits limits the notes about one period of neglect.
const maxWaits = 100

// trackCatchUp takes any message, and records a wait after every [history.WaitAnswers] answers in a row.
func (d *Digest) trackCatchUp(t *term, m Message, note history.Message) {
	sender, receiver := &t.peers[m.From], &t.peers[m.To]
	switch {
	case m.Type == history.MessageAppend || m.Type == history.MessageSnapshot:
		sender.announced = max(sender.announced, m.Commit)
		receiver.neglect = neglect{installing: m.Type == history.MessageSnapshot}
	case m.Type != history.MessageAck:
	case m.Index > 0 || sender.acked.Index >= receiver.announced:
		sender.neglect = neglect{}
	case !sender.neglect.installing && sender.neglect.answers < maxWaits*history.WaitAnswers:
		n := &sender.neglect
		if n.answers%history.WaitAnswers == 0 {
			n.since = m.Sent
		}
		if n.answers++; n.answers%history.WaitAnswers == 0 {
			note.Type, note.Asked = history.MessageWait, d.at(n.since)
			note.Index, note.Commit = sender.acked.Index, receiver.announced
			d.out.Record(d.nodes[m.From].name, note)
		}
	}
}
