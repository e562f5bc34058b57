package digest

import (
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// entryTable has the first copy of recent entries. An entry stays until another one needs its slot.
type entryTable []entryCopy

// entryCopy is an entry, and an append in which it was seen.
type entryCopy struct {
	history.Entry
	term          uint64
	sent, started time.Duration
	from, to      int32
}

// tableSize makes the table about 8 MB.
const tableSize = 1 << 17

func (t *entryTable) slot(e history.Entry) *entryCopy {
	if *t == nil {
		*t = make(entryTable, tableSize)
	}
	const stride = 40503 // spreads the entries of different terms at one index
	return &(*t)[(e.Index+e.Term*stride)%tableSize]
}

// compare compares the entries of an append with their first copies, and records both if they differ.
func (d *Digest) compare(m Message, note history.Message) {
	for _, e := range m.Entries {
		if e.Term <= 1 {
			continue // each member writes its own initial configuration
		}
		if m.Term < d.highest {
			e.PrevTerm = 0 // a deposed leader of hashicorp/raft may read its log while its successor replaces it
		}
		first := d.entries.slot(e)
		if first.Index != e.Index || first.Term != e.Term {
			*first = entryCopy{e, m.Term, note.Sent, note.Started, int32(m.From), int32(m.To)}
			continue
		}
		d.compared++
		if !first.Contradicts(e) {
			continue
		}
		if t := d.terms[m.Term]; !t.differed {
			t.differed = true
			d.recordCopy(*first)
			d.recordCopy(entryCopy{e, m.Term, note.Sent, note.Started, int32(m.From), int32(m.To)})
		}
	}
}

func (d *Digest) recordCopy(c entryCopy) {
	d.out.Record(d.nodes[c.from].name, history.Message{
		Type: history.MessageAppend, To: d.nodes[c.to].name, Term: c.term, Sent: c.sent, Started: c.started,
		Entry: &c.Entry,
	})
}
