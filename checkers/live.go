package checkers

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/harness/history"
)

// Live checks a history as it grows, so that violations are reported during the run. It applies the ordinary checkers
// to the part that has been recorded.
//
// This is sound for the checkers that set [checking.Entry].Live. Linearizability is local, and every prefix of a
// linearizable history is linearizable (Herlihy and Wing 1990, section 3), so a violation in a prefix of one key's
// operations is a violation of the whole history. Likewise, no later event can undo conflicting claims to a term,
// different hashes at an index, overlapping lock holders, or writes that a resource accepted. Live may miss violations:
// the verdict comes from the whole history.
type Live struct {
	registry Registry
	options  checking.Options
	names    []string
	findings chan history.Finding
	quit     chan struct{}
	stopped  sync.WaitGroup

	mu    sync.Mutex
	queue []history.Event

	// Owned by the worker goroutine.
	streams  []*liveStream // nil before the first event
	reported []string      // names of the checkers that have reported a finding
}

// liveStream holds the calls of one workload, or of all, together with the other events and their checkers.
type liveStream struct {
	checkers []liveChecker
	owns     func(process int) bool

	test    *history.Event // the description of the run
	notes   livePrefix
	whole   *livePrefix // nil if no checker needs it
	keys    map[string]*liveKey
	retired map[string]bool
	open    map[int]string // by process: the key of its open call
	now     time.Duration
	index   int // of the last event
}

// livePrefix is a part of the history that is checked from its beginning each time.
type livePrefix struct {
	history.History
	fresh bool          // it has unchecked events
	text  int           // the bytes of its values
	idle  time.Duration // the next check must not start before this time
}

// due returns the history if it should be checked now, or else nil.
func (s *livePrefix) due(now time.Duration) *history.History {
	if s == nil || !s.fresh || now < s.idle {
		return nil
	}
	s.fresh = false
	return &s.History
}

// judged delays the next check, so that checking takes about a twentieth of the time at most.
func (s *livePrefix) judged(now, elapsed time.Duration) { s.idle = now + 20*elapsed }

type liveChecker struct {
	name    string
	checker checking.Checker
	entry   checking.Entry
	found   bool
}

type liveKey struct {
	events []history.Event
	open   int // number of pending calls
	judged int // number of events already checked
	last   time.Duration
}

const (
	// liveInterval is the time between passes.
	liveInterval = 100 * time.Millisecond
	// liveTime and liveMemory limit a pass. Anything more expensive is left to the final check.
	liveTime   = 2 * time.Second
	liveMemory = 256 << 20
	// liveKeyEvents limits the events kept for one key, and for the whole history. Longer ones are left to the final
	// check.
	liveKeyEvents = 1 << 20
	// liveText likewise limits the values of the whole history. Decoded, more would exceed liveMemory.
	liveText = liveMemory / 3
	// A key is dropped once it has been idle for both retireAfter and retireEvents events. Time alone is not enough:
	// workloads retire keys by the number of calls, and return to the same keys after an outage.
	retireAfter  = 10 * time.Second
	retireEvents = 1 << 16
)

// Watch starts to check a growing history with those of the named checkers that support it. The caller must call
// [Live.Stop].
func (all Registry) Watch(names []string, o checking.Options) *Live {
	o = o.WithDefaults()
	o.Time, o.Memory, o.Progress = min(o.Time, liveTime), min(o.Memory, liveMemory), nil
	o.Live = true
	l := &Live{
		registry: all, options: o, names: names,
		findings: make(chan history.Finding, len(names)), quit: make(chan struct{}),
	}
	l.stopped.Go(l.work)
	return l
}

// begin creates the streams from the first event: one for each workload if the run has several, and one for the
// remaining checkers.
func (l *Live) begin(first history.Event) {
	var t history.Test
	if first.Process == history.Controller && first.F == history.FTest {
		t, _ = checking.Decode[history.Test](first.Value) // the final check reports malformed events
	}
	others := slices.Clone(l.names)
	for _, w := range t.Workloads {
		own := slices.DeleteFunc(slices.Clone(l.names), func(name string) bool { return !slices.Contains(w.Checkers, name) })
		others = slices.DeleteFunc(others, func(name string) bool { return slices.Contains(own, name) })
		l.addStream(own, func(process int) bool { return t.WorkloadOf(process) == w.Name })
	}
	l.addStream(others, func(int) bool { return true })
}

func (l *Live) addStream(names []string, owns func(process int) bool) {
	s := &liveStream{owns: owns, keys: map[string]*liveKey{}, retired: map[string]bool{}, open: map[int]string{}}
	for _, name := range names {
		// Under an eventual model, a later read can make up for the last one of a prefix.
		if entry, model, err := l.registry.Find(name); err == nil && entry.Live != checking.NotLive &&
			model != checkutil.ModelEventual {
			s.checkers = append(s.checkers, liveChecker{name: name, checker: entry.New(l.options, model), entry: entry})
			if entry.Live == checking.LiveWhole && s.whole == nil {
				s.whole = &livePrefix{}
			}
		}
	}
	l.streams = append(l.streams, s)
}

// See queues an event. It does not block.
func (l *Live) See(e history.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.queue = append(l.queue, e)
}

// Findings delivers the first violation that each checker finds. The channel is closed when Live stops.
func (l *Live) Findings() <-chan history.Finding { return l.findings }

// Stop ends the checking, and waits for the current pass.
func (l *Live) Stop() {
	close(l.quit)
	l.stopped.Wait()
}

func (l *Live) work() {
	defer close(l.findings)
	defer func() { l.streams = nil }() // the final check needs the memory
	tick := time.NewTicker(liveInterval)
	defer tick.Stop()
	for {
		select {
		case <-l.quit:
			return
		case <-tick.C:
			l.pass()
		}
	}
}

// pass consumes the queued events, and checks the parts that have grown enough.
func (l *Live) pass() {
	l.mu.Lock()
	events := l.queue
	l.queue = nil
	l.mu.Unlock()
	if l.streams == nil && len(events) > 0 {
		l.begin(events[0])
	}
	for _, s := range l.streams {
		for _, e := range events {
			if e.Process < 0 || s.owns(e.Process) {
				s.take(e)
			}
		}
		for _, f := range s.judge(l.options) {
			if !slices.Contains(l.reported, f.Checker) { // the channel has room for one finding per checker
				l.reported = append(l.reported, f.Checker)
				l.findings <- f
			}
		}
	}
}

// judge runs the checkers on the parts that have grown, and returns their first findings.
func (l *liveStream) judge(o checking.Options) (findings []history.Finding) {
	calls, judged := l.grown()
	parts := map[checking.LivePart]*history.History{checking.LiveCalls: calls, checking.LiveNotes: l.notes.due(l.now),
		checking.LiveWhole: l.whole.due(l.now)}
	durations := make(map[checking.LivePart]time.Duration)
	for i := range l.checkers {
		c := &l.checkers[i]
		if c.found {
			continue
		}
		h := parts[c.entry.Live]
		if h == nil {
			continue
		}
		r := o.Judge(context.Background(), c.name, c.checker, h).Counted()
		durations[c.entry.Live] += r.Elapsed
		c.found = r.Verdict == checking.Invalid
		if c.found {
			findings = append(findings, history.Finding{Checker: c.name, Why: r.Why, At: r.Complete(h)})
		}
	}
	if parts[checking.LiveNotes] != nil {
		l.notes.judged(l.now, durations[checking.LiveNotes])
	}
	if parts[checking.LiveWhole] != nil {
		l.whole.judged(l.now, durations[checking.LiveWhole])
	}
	for _, k := range judged {
		k.judged = len(k.events)
	}
	for name, k := range l.keys {
		idle := l.now-k.last > retireAfter && l.index-k.events[len(k.events)-1].Index > retireEvents
		if k.open == 0 && k.judged == len(k.events) && idle || len(k.events) > liveKeyEvents {
			l.retired[name] = true
			delete(l.keys, name)
		}
	}
	return findings
}

// take adds an event to the parts that it belongs to.
func (l *liveStream) take(e history.Event) {
	l.now, l.index = e.At, e.Index
	switch {
	case e.Process == history.Controller && e.F == history.FTest:
		l.test = &e
	case e.Process == history.Observer:
		l.notes.fresh = true
	}
	if l.whole != nil {
		_ = l.whole.Append(e) // the final check reports malformed events
		l.whole.fresh = true
		l.whole.text += len(e.Value)
		if l.whole.Len() > liveKeyEvents || l.whole.text > liveText {
			l.whole = nil
		}
	}
	if e.Process < 0 {
		_ = l.notes.Append(e) // likewise
		return
	}
	if !slices.ContainsFunc(l.checkers, func(c liveChecker) bool { return c.entry.Live == checking.LiveCalls }) {
		return
	}
	name := e.Key
	if e.Kind == history.Invoke {
		l.open[e.Process] = name
	} else if name == "" {
		name = l.open[e.Process]
	}
	if l.retired[name] {
		return
	}
	k := l.keys[name]
	if k == nil {
		k = &liveKey{}
		l.keys[name] = k
	}
	k.events, k.last = append(k.events, e), e.At
	if e.Kind == history.Invoke {
		k.open++
	} else {
		k.open--
		delete(l.open, e.Process)
	}
}

// grown returns a history of the keys that are due for a check, or nil if no key is. A key is due if it has grown by a
// quarter since its last check, or if it has new events and is now idle. A busy key is thus checked a logarithmic
// number of times.
func (l *liveStream) grown() (h *history.History, keys []*liveKey) {
	var events []history.Event
	for _, k := range l.keys {
		fresh := len(k.events) - k.judged
		if fresh > 0 && (fresh >= k.judged/4 || l.now-k.last > 2*liveInterval) {
			keys = append(keys, k)
			events = append(events, k.events...)
		}
	}
	if len(keys) == 0 {
		return nil, nil
	}
	slices.SortFunc(events, func(a, b history.Event) int { return a.Index - b.Index })
	h = &history.History{}
	if l.test != nil {
		events = append([]history.Event{*l.test}, events...)
	}
	for _, e := range events {
		if h.Append(e) != nil {
			return nil, keys // the final check reports malformed events
		}
	}
	return h, keys
}
