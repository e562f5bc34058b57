package digest

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

const n1, n2, n3 = 0, 1, 2

// cluster plays messages to a digest, a millisecond apart, and keeps its output.
type cluster struct {
	*Digest
	now      time.Time
	recorded []history.Observed[history.Message]
	events   []string
}

func (c *cluster) Record(from string, m history.Message) {
	c.recorded = append(c.recorded, history.Observed[history.Message]{Node: from, What: m})
}
func (c *cluster) Lost(why string)          { c.events = append(c.events, "lost: "+why) }
func (c *cluster) Whole(term uint64)        { c.events = append(c.events, fmt.Sprint("whole from ", term)) }
func (c *cluster) Granted(node string)      { c.events = append(c.events, "granted "+node) }
func (c *cluster) Acknowledged(node string) { c.events = append(c.events, "acknowledged "+node) }
func (c *cluster) Committed(node string)    { c.events = append(c.events, "committed "+node) }

// elected returns a cluster in which n1 leads term 2, with a log up to entry 3 of term 1. Nothing is recorded yet.
func elected() *cluster {
	c := &cluster{now: time.Unix(1000, 0)}
	c.Digest = New([]string{"n1", "n2", "n3"}, c.now, true, c)
	for _, n := range []int{n1, n2, n3} {
		c.Started(n, c.tick())
	}
	for _, n := range []int{n2, n3} {
		c.send(n1, n, Message{Type: history.MessageRequestVote, Term: 2, Index: 3, LogTerm: 1})
		c.send(n, n1, Message{Type: history.MessageVote, Term: 2})
	}
	c.send(n1, n2, Message{Type: history.MessageHeartbeat, Term: 2})
	c.recorded, c.events = nil, nil
	return c
}

func (c *cluster) tick() time.Time {
	c.now = c.now.Add(time.Millisecond)
	return c.now
}

func (c *cluster) send(from, to int, m Message) {
	m.From, m.To, m.Sent = from, to, c.tick()
	if m.Opened.IsZero() {
		m.Opened = m.Sent
	}
	c.Message(m)
}

func (c *cluster) append(to int, index, commit uint64) {
	c.send(n1, to, Message{
		Type: history.MessageAppend, Term: 2, Commit: commit, Entries: []history.Entry{{Index: index, Term: 2}},
	})
}

func (c *cluster) ack(from int, index uint64) {
	c.send(from, n1, Message{Type: history.MessageAck, Term: 2, Index: index})
}

func (c *cluster) sync(node int) { c.Synced(node, c.tick(), c.tick()) }

func (c *cluster) only(kind history.MessageType) (messages []history.Message) {
	for _, m := range c.recorded {
		if m.What.Type == kind {
			messages = append(messages, m.What)
		}
	}
	return messages
}

func unsynced(m history.Message) bool { return m.Synced != nil && *m.Synced < m.Asked }

func TestSteadyReplicationIsNotRecorded(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	c := elected()
	const rounds = 3 * tableSize / 2
	for index := uint64(4); index < 4+rounds; index++ {
		for _, n := range []int{n2, n3} {
			c.append(n, index, index-1)
			c.sync(n)
			c.ack(n, index)
		}
	}
	require.Len(t, c.recorded, 4, "an inherited and a counted commit index, and an acknowledgement of each follower")
	messages, entries, timed := c.Counts()
	require.Equal(t, []int64{4*rounds + 5, rounds, 2 * rounds}, []int64{messages, entries, timed})
}

func TestLacks(t *testing.T) {
	before := func(c *cluster, asked time.Time) time.Time { return asked }
	after := func(c *cluster, _ time.Time) time.Time { return c.tick() }
	unknown := func(*cluster, time.Time) time.Time { return time.Time{} }
	restart := func(c *cluster, _ time.Time) time.Time { c.Started(n2, c.tick()); return time.Time{} }
	for name, test := range map[string]struct {
		index    uint64
		asked    func(c *cluster, beforeAck time.Time) time.Time
		recorded bool
	}{
		"asked after the acknowledgement":  {5, after, true},
		"asked before the acknowledgement": {5, before, false},
		"perhaps a delayed rejection":      {5, unknown, false},
		"by a later process":               {4, restart, true},
		"a later entry":                    {6, after, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := elected()
			beforeAck := c.tick()
			c.ack(n2, 5)
			c.recorded = nil
			lack := Message{Type: history.MessageLack, Term: 2, Index: test.index, Asked: test.asked(c, beforeAck)}
			c.send(n2, n1, lack)
			c.send(n2, n1, lack)
			if !test.recorded {
				require.Empty(t, c.recorded)
				return
			}
			require.Len(t, c.recorded, 2, "once in a term")
			require.EqualValues(t, 5, c.only(history.MessageAck)[0].Index)
			require.Equal(t, test.index, c.only(history.MessageLack)[0].Index)
		})
	}
}

func TestSyncs(t *testing.T) {
	for _, test := range []struct {
		name     string
		play     func(c *cluster) // before n2 acknowledges entry 5
		unsynced bool
	}{
		{"a sync", func(c *cluster) { c.append(n2, 5, 0); c.sync(n2) }, false},
		{"no sync", func(c *cluster) { c.append(n2, 5, 0) }, true},
		{"another node's sync", func(c *cluster) { c.append(n2, 5, 0); c.sync(n3) }, true},
		{"a sync that began earlier", func(c *cluster) {
			began := c.tick()
			c.append(n2, 5, 0)
			c.Synced(n2, began, c.tick())
		}, true},
		{"a sync that ends later", func(c *cluster) { c.append(n2, 5, 0); c.Synced(n2, c.tick(), c.now.Add(time.Second)) }, true},
		{"an entry that is sent again", func(c *cluster) { c.append(n2, 5, 0); c.sync(n2); c.append(n2, 5, 0) }, false},
		{"later entries in flight", func(c *cluster) { c.append(n2, 5, 0); c.sync(n2); c.append(n2, 6, 0) }, false},
		{"an entry of an earlier process", func(c *cluster) {
			c.append(n2, 5, 0)
			c.Started(n2, c.tick())
			c.append(n2, 5, 0)
		}, false},
		{"an entry after a restart", func(c *cluster) { c.Started(n2, c.tick()); c.append(n2, 5, 0) }, true},
		{"an entry in a snapshot", func(c *cluster) {
			c.send(n1, n2, Message{Type: history.MessageSnapshot, Term: 2, Index: 5, LogTerm: 2})
			c.append(n2, 5, 0)
		}, false},
		{"an entry from a deposed leader", func(c *cluster) {
			c.send(n3, n2, Message{Type: history.MessageAppend, Term: 1, Entries: []history.Entry{{Index: 5, Term: 2}}})
			c.sync(n2)
			c.append(n2, 5, 0)
		}, false},
		{"after a loss", func(c *cluster) { c.Digest.Lost("x"); c.append(n2, 5, 0) }, false},
		{"more syncs than are kept", func(c *cluster) {
			c.append(n2, 5, 0)
			c.sync(n2)
			for range 3 * maxPending {
				c.Synced(n2, time.Time{}, c.tick())
			}
			require.LessOrEqual(t, len(c.nodes[n2].pending), maxPending)
		}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := elected()
			c.append(n2, 4, 0)
			c.sync(n2)
			c.ack(n2, 4)
			test.play(c)
			c.ack(n2, 5)
			require.Equal(t, test.unsynced, slices.ContainsFunc(c.only(history.MessageAck), unsynced))
		})
	}
}

func TestSyncsOfVotes(t *testing.T) {
	ask := func(c *cluster) { c.send(n3, n2, Message{Type: history.MessageRequestVote, Term: 3}) }
	restart := func(c *cluster) { c.Started(n2, c.tick()) }
	for name, test := range map[string]struct {
		play     func(c *cluster)
		unsynced bool
	}{
		"a sync":                     {func(c *cluster) { ask(c); c.sync(n2) }, false},
		"no sync":                    {func(c *cluster) { c.sync(n2); ask(c) }, true},
		"asked again":                {func(c *cluster) { ask(c); c.sync(n2); ask(c) }, false},
		"perhaps an earlier process": {func(c *cluster) { restart(c); ask(c) }, false},
		"a process of a lower term":  {func(c *cluster) { restart(c); c.ack(n2, 0); ask(c) }, true},
	} {
		c := elected()
		test.play(c)
		c.send(n2, n3, Message{Type: history.MessageVote, Term: 3})
		require.Equal(t, test.unsynced, unsynced(c.only(history.MessageVote)[0]), name)
	}
}

func TestCommitIndices(t *testing.T) {
	c := elected()
	for _, commit := range []uint64{1, 1, 2, 3} {
		c.append(n2, 4, commit)
	}
	c.ack(n2, 6)
	c.ack(n3, 4)
	for _, commit := range []uint64{4, 5, 6, 7, 8} {
		c.append(n2, 9, commit)
	}
	var got []string
	for _, m := range c.only(history.MessageAppend) {
		got = append(got, fmt.Sprint(m.Commit, m.Holders))
	}
	require.Equal(t, []string{"1 []", "2 []", "4 [n1 n2 n3]", "5 [n1 n2]", "7 [n1]"}, got)
}

func TestAFounderThatCommitsAloneAgain(t *testing.T) {
	c := elected()
	start := c.tick()
	for i, after := range []time.Duration{0, time.Millisecond, 5 * time.Second} {
		c.Message(Message{
			Type: history.MessageAppend, From: n1, To: n2, Term: 3, Commit: uint64(10 + i), // it asked for no vote
			Sent: start.Add(after), Opened: start,
		})
	}
	var got []string
	for _, m := range c.only(history.MessageAppend) {
		got = append(got, fmt.Sprint(m.Commit, m.Holders))
	}
	require.Equal(t, []string{"10 [n1]", "12 [n1]"}, got)
}

func TestEntriesThatDiffer(t *testing.T) {
	first := history.Entry{Index: 4, Term: 2, PrevTerm: 1, Sum: 7}
	for name, test := range map[string]struct {
		first, second history.Entry
		recorded      int
	}{
		"equal":                 {first, first, 0},
		"another term":          {first, history.Entry{Index: 4, Term: 3, PrevTerm: 1, Sum: 8}, 0},
		"the same slot":         {first, history.Entry{Index: 4 + tableSize, Term: 2, PrevTerm: 2, Sum: 8}, 0},
		"initial configuration": {history.Entry{Index: 1, Term: 1, Sum: 1}, history.Entry{Index: 1, Term: 1, Sum: 2}, 0},
		"other data":            {first, history.Entry{Index: 4, Term: 2, PrevTerm: 1, Sum: 8}, 2},
		"another predecessor":   {first, history.Entry{Index: 4, Term: 2, PrevTerm: 2, Sum: 7}, 2},
	} {
		c := elected()
		c.send(n1, n2, Message{Type: history.MessageAppend, Term: 2, Entries: []history.Entry{test.first}})
		for range 3 {
			c.send(n3, n2, Message{Type: history.MessageAppend, Term: 3, Entries: []history.Entry{test.second}})
		}
		copies := slices.DeleteFunc(c.only(history.MessageAppend), func(m history.Message) bool { return m.Entry == nil })
		require.Len(t, copies, test.recorded, name)
		if test.recorded > 0 {
			require.Equal(t, []history.Entry{test.first, test.second}, []history.Entry{*copies[0].Entry, *copies[1].Entry})
		}
	}
}

func TestHighestAcknowledgementPrecedesAVote(t *testing.T) {
	c := elected()
	for index := uint64(4); index <= 9; index++ {
		c.append(n2, index, 0)
		c.ack(n2, index)
	}
	c.recorded = nil
	c.send(n2, n3, Message{Type: history.MessageVote, Term: 3})
	require.Len(t, c.recorded, 2)
	require.Equal(t, []uint64{9, 2}, []uint64{c.recorded[0].What.Index, c.recorded[0].What.LogTerm})
}

func TestAnswerAfterAHigherTerm(t *testing.T) {
	c := elected()
	answer := func(index uint64) { c.sync(n2); c.ack(n2, index) }
	c.append(n2, 4, 0)
	answer(4)
	c.append(n2, 5, 0)
	c.send(n2, n3, Message{Type: history.MessageAck, Term: 3})
	answer(5) // it may have been delayed
	c.append(n2, 6, 0)
	answer(6)
	var indices []uint64
	for _, m := range c.only(history.MessageAck) {
		indices = append(indices, m.Index)
	}
	require.Equal(t, []uint64{4, 0, 6}, indices)
}

// A known bug explains only an immediate return to a lower term, so a checker must see that a node stayed.
func TestTheLastAnswerInAHigherTermIsRecorded(t *testing.T) {
	c := elected()
	for index := uint64(10); index <= 12; index++ {
		c.send(n3, n2, Message{Type: history.MessageAppend, Term: 3, Entries: []history.Entry{{Index: index, Term: 3}}})
		c.send(n2, n3, Message{Type: history.MessageAck, Term: 3, Index: index})
	}
	c.append(n2, 4, 0)
	c.ack(n2, 4)

	var indices []uint64
	for _, m := range c.only(history.MessageAck) {
		indices = append(indices, m.Index)
		require.NotZero(t, m.Asked)
	}
	require.Equal(t, []uint64{10, 12, 4}, indices)
}

// The last answer does not show that a candidate kept its term, if a stale append was already on its way.
func TestAnAnswerWellAfterALostElectionIsRecorded(t *testing.T) {
	c := elected()
	c.send(n2, n3, Message{Type: history.MessageRequestVote, Term: 3})
	for index := uint64(10); index <= 14; index++ {
		c.send(n3, n2, Message{Type: history.MessageAppend, Term: 3, Entries: []history.Entry{{Index: index, Term: 3}}})
		c.send(n2, n3, Message{Type: history.MessageAck, Term: 3, Index: index})
		c.now = c.now.Add(settled / 2)
	}

	var indices []uint64
	for _, m := range c.only(history.MessageAck) {
		indices = append(indices, m.Index)
	}
	require.Equal(t, []uint64{10, 12}, indices)
}

func TestAMessageBelongsToTheProcessOfItsConnection(t *testing.T) {
	c := elected()
	opened, restarted := c.tick(), c.tick()
	c.Started(n2, restarted)
	c.send(n2, n3, Message{Type: history.MessageVote, Term: 3, Opened: opened})
	c.send(n2, n3, Message{Type: history.MessageVote, Term: 4})
	require.Equal(t, 2*time.Millisecond, c.recorded[0].What.Started)
	require.Equal(t, restarted.Sub(c.origin), c.recorded[1].What.Started)
}

func TestEvents(t *testing.T) {
	c := elected()
	c.append(n2, 4, 3)
	c.append(n3, 4, 3)
	c.ack(n2, 4)
	c.ack(n2, 4)
	c.ack(n3, 0) // of a heartbeat
	c.send(n3, n2, Message{Type: history.MessageVote, Term: 3})
	c.Digest.Lost("first")
	c.Digest.Lost("second")
	c.Digest.Lost("first")
	require.Equal(t, []string{"committed n1", "acknowledged n2", "granted n3", "lost: first", "lost: second"}, c.events)
}

func TestOldTermsAreForgotten(t *testing.T) {
	c := elected()
	for term := range uint64(2 * maxTerms) {
		c.send(n3, n2, Message{Type: history.MessageRequestVote, Term: term + 3})
	}
	require.Len(t, c.terms, maxTerms)
	require.Empty(t, c.events)
	c.ack(n2, 4)
	require.Equal(t, []string{"lost: a message was of a term that is too old"}, c.events)
}

func TestAFollowerThatLagsAndIsNotServed(t *testing.T) {
	beats := func(c *cluster, n int) {
		for range n {
			c.now = c.now.Add(shortestWait / history.WaitAnswers)
			c.send(n1, n3, Message{Type: history.MessageHeartbeat, Term: 2})
			c.ack(n3, 0)
		}
	}
	for name, test := range map[string]struct {
		between func(c *cluster)
		waits   int
	}{
		"nothing is sent":    {func(*cluster) {}, 1},
		"another is served":  {func(c *cluster) { c.append(n2, 6, 5) }, 1},
		"an append is sent":  {func(c *cluster) { c.append(n3, 5, 5) }, 0},
		"it catches up":      {func(c *cluster) { c.ack(n3, 5); beats(c, 200) }, 0},
		"it gets a snapshot": {func(c *cluster) { c.send(n1, n3, Message{Type: history.MessageSnapshot, Term: 2}); beats(c, 200) }, 0},
		"it goes on":         {func(c *cluster) { beats(c, 2*maxWaits*history.WaitAnswers) }, maxWaits},
	} {
		c := elected()
		c.ack(n3, 4)
		c.append(n2, 5, 5)
		beats(c, history.WaitAnswers-1)
		test.between(c)
		beats(c, history.WaitAnswers-1)
		waits := c.only(history.MessageWait)
		require.Len(t, waits, test.waits, name)
		for _, w := range waits {
			require.Equal(t, []uint64{4, 5}, []uint64{w.Index, w.Commit})
			require.GreaterOrEqual(t, w.Sent-w.Asked, 2*(history.WaitAnswers-1)*time.Millisecond)
		}
	}
}

func TestAWaitNeedsTimeAndALeaderThatCouldReact(t *testing.T) {
	heartbeat := func(c *cluster) { c.send(n1, n3, Message{Type: history.MessageHeartbeat, Term: 2}) }
	answer := func(c *cluster) { c.ack(n3, 0) }
	repeat := func(c *cluster, n int, steps ...func(*cluster)) {
		for range n {
			for _, step := range steps {
				step(c)
			}
		}
	}
	c := elected()
	c.append(n2, 5, 5)
	repeat(c, 2000, heartbeat)
	repeat(c, 2000, answer)
	require.Empty(t, c.only(history.MessageWait), "the follower had stalled")

	c = elected()
	c.append(n2, 5, 5)
	repeat(c, 30_100, heartbeat, answer) // a message takes a millisecond
	require.Len(t, c.only(history.MessageWait), 60)
}

func TestALossEndsWhenAllNodesWereHeardTwice(t *testing.T) {
	hear := func(c *cluster, term uint64, nodes ...int) {
		time.Sleep(2 * rollPause)
		c.now = time.Now()
		for _, n := range nodes {
			c.send(n, (n+1)%3, Message{Type: history.MessageAck, Term: term})
		}
	}
	all := []int{n1, n2, n3}
	for name, tt := range map[string]struct {
		play func(*cluster)
		want []string
	}{
		"twice":            {func(c *cluster) { hear(c, 2, all...); hear(c, 2, all...) }, []string{"whole from 3"}},
		"without a pause":  {func(c *cluster) { hear(c, 2, n1, n2, n3, n1, n2, n3) }, nil},
		"a node is silent": {func(c *cluster) { hear(c, 2, all...); hear(c, 2, n1, n2) }, nil},
		"a missed term":    {func(c *cluster) { hear(c, 2, all...); hear(c, 5, all...) }, []string{"whole from 6"}},
		"a node is behind": {func(c *cluster) { hear(c, 2, all...); hear(c, 5, n1, n2); hear(c, 2, n3) }, nil},
		"the loss goes on": {func(c *cluster) { hear(c, 2, all...); c.Digest.Lost("x"); hear(c, 2, all...) }, nil},
		"packets from before the loss": {func(c *cluster) {
			for range 10000 {
				c.send(n1, n2, Message{Type: history.MessageHeartbeat, Term: 2})
				c.ack(n2, 0)
				c.ack(n3, 0)
			}
		}, nil},
		"another loss": {
			func(c *cluster) { hear(c, 2, all...); hear(c, 2, all...); c.Digest.Lost("x") }, []string{"whole from 3", "lost: x"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := elected()
				c.Digest.Lost("x")
				tt.play(c)
				require.Equal(t, append([]string{"lost: x"}, tt.want...), c.events)
			})
		})
	}
}
