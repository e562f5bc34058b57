package digest

import "time"

// A loss is a series of gaps in the traffic. It ends when the digest knows the last term that they can affect.
//
// The missing messages may be of a higher term than any that was seen, even a whole election. But terms only grow, so
// a message that a node composes after the last gap bounds the terms of all that it sent before. Once every node has
// been heard, later terms are therefore complete.
//
// The first message of a node may be an old one that waited in a queue. The rest of that queue follows at once, so the
// digest calls the roll a second time, after a pause.
type loss struct {
	causes map[string]bool
	// since is the start of the current roll call, and heard has the nodes that have since sent in the newest term.
	since  time.Time
	heard  map[int]bool
	second bool
}

// rollPause is the time between the two roll calls.
const rollPause = time.Second

// Lost reports that some messages up to now may be missing.
func (d *Digest) Lost(why string) {
	if d.loss == nil {
		d.loss = &loss{causes: map[string]bool{}, heard: map[int]bool{}}
	}
	d.loss.callRoll(time.Now(), false)
	if !d.loss.causes[why] {
		d.loss.causes[why] = true
		d.out.Lost(why)
	}
}

func (l *loss) callRoll(since time.Time, second bool) {
	l.since = since
	l.second = second
	clear(l.heard)
}

// trackLoss takes any message, and ends the current loss if that completes the second roll call.
func (d *Digest) trackLoss(m Message) {
	d.newest = max(d.newest, m.Term)
	l := d.loss
	if l == nil || m.Term < d.newest || !m.Sent.After(l.since) {
		return
	}

	l.heard[m.From] = true
	switch {
	case len(l.heard) < len(d.nodes):
	case !l.second:
		l.callRoll(m.Sent.Add(rollPause), true)
	default:
		d.loss = nil
		d.wholeFrom = d.newest + 1
		d.out.Whole(d.wholeFrom)
	}
}
