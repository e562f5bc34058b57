package digest

import (
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// neglect counts the heartbeats that a follower has answered while it lagged and the leader sent it nothing else.
type neglect struct {
	answers int       // that no note covers yet
	since   time.Time // of the first of them
	notes   int
	// asked says that a heartbeat has been sent since the last answer that counted. A follower that has stalled answers
	// many at once, before the leader can react to any.
	asked bool
	// installing says that the follower was last sent a snapshot, which may take it any time to install.
	installing bool
}

const (
	// maxWaits limits the notes about one period of neglect.
	maxWaits = 100
	// shortestWait is the least time that a note covers. Linearizable reads cause a thousand heartbeats a second, and
	// the notes must outlast the excuse of a recent fault.
	shortestWait = time.Second
)

// trackCatchUp takes any message, and records a wait after at least [history.WaitAnswers] answers in a row.
func (d *Digest) trackCatchUp(t *term, m Message, note history.Message) {
	sender, receiver := &t.peers[m.From], &t.peers[m.To]
	switch {
	case m.Type == history.MessageAppend || m.Type == history.MessageSnapshot:
		sender.announced = max(sender.announced, m.Commit)
		receiver.neglect = neglect{installing: m.Type == history.MessageSnapshot}
	case m.Type == history.MessageHeartbeat:
		receiver.neglect.asked = true
	case m.Type != history.MessageAck:
	case m.Index > 0 || sender.acked.Index >= receiver.announced:
		sender.neglect = neglect{}
	case sender.neglect.asked && !sender.neglect.installing && sender.neglect.notes < maxWaits:
		n := &sender.neglect
		if n.answers == 0 {
			n.since = m.Sent
		}
		n.answers, n.asked = n.answers+1, false
		if n.answers >= history.WaitAnswers && m.Sent.Sub(n.since) >= shortestWait {
			note.Type, note.Asked = history.MessageWait, d.at(n.since)
			note.Index, note.Commit = sender.acked.Index, receiver.announced
			d.out.Record(d.nodes[m.From].name, note)
			n.answers, n.notes = 0, n.notes+1
		}
	}
}
