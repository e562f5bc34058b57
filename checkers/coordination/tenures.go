package coordination

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// The operations of the workloads lock and election.
var (
	acquireOps = []string{"acquire", "campaign"}
	releaseOps = []string{"release", "resign"}
	writeOps   = []string{"write"}
)

// Tenure is a period in which a client believed that it held a lock or was the leader.
type Tenure struct {
	Lock    string `json:"lock"`
	Process int    `json:"process"`
	Node    string `json:"node"` // the companion process that runs the client
	Token   uint64 `json:"token"`
	// Asked is when the client requested the lock, and From is when it got the response. It held the lock at least
	// until Until: when it called release, learned that it had lost the lock or, failing both, made its last write.
	// Perhaps is the latest possible end, or [history.Never] if that is unknown.
	Asked   time.Duration `json:"asked_ns"`
	From    time.Duration `json:"from_ns"`
	Until   time.Duration `json:"until_ns"`
	Perhaps time.Duration `json:"perhaps_ns"`
	Ended   TenureEnd     `json:"ended"`
	// Index is the event that granted the lock, and Last is the event that determines Until.
	Index int `json:"index"`
	Last  int `json:"last"`
}

// TenureEnd is how a tenure ended.
type TenureEnd string

// How tenures end.
const (
	Released   TenureEnd = "released"
	Notified   TenureEnd = "told"    // the client learned that it had lost the lock
	Refused    TenureEnd = "refused" // the resource refused the client's token
	Unobserved TenureEnd = "unheard" // the client recorded nothing more
)

func (t Tenure) who() string { return fmt.Sprintf("process %d at %s", t.Process, prose.Quote(t.Node)) }

func (t Tenure) since() string {
	return fmt.Sprintf("%s held %s from %s (token %d)", t.who(), prose.Quote(t.Lock), prose.Seconds(t.From), t.Token)
}

func (t Tenure) end() string {
	switch t.Ended {
	case Released:
		return "released it at " + prose.Seconds(t.Until)
	case Notified:
		return "learned only at " + prose.Seconds(t.Until) + " that it had lost it"
	case Refused:
		return "wrote at " + prose.Seconds(t.Until) + " and was refused"
	}
	return "was last heard of at " + prose.Seconds(t.Until)
}

// Overlap is a tenure whose holder still believed that it held the lock when another client got the same lock. Next is
// the first such client; more may have followed before the holder noticed its loss.
type Overlap struct {
	Holder int `json:"holder"` // Holder and Next index Tenures.All
	Next   int `json:"next"`
}

// GuardedWrite is a write as the guarded resource logged it.
type GuardedWrite struct {
	history.Guarded
	At     time.Duration `json:"at_ns"` // when the log line was read
	Index  int           `json:"index"`
	Tenure int           `json:"tenure"` // indexes Tenures.All
}

// Tenures are all tenures of a history, and the writes that were made under them.
type Tenures struct {
	All    []Tenure       `json:"all"` // sorted by From
	Writes []GuardedWrite `json:"writes"`
	// Overlaps are the tenures that certainly overlap later ones, sorted by the start of the overlap.
	Overlaps []Overlap `json:"overlaps,omitempty"`
	// Refused is how many writes the resource refused.
	Refused int `json:"refused"`
}

// KindTenures attaches a [Tenures].
const KindTenures = "tenures"

type openTenure struct {
	Tenure
	lost bool
}

// tenuresOf returns the tenures of a history, or an error if the history is inconsistent.
func tenuresOf(b *budget.Budget, h *history.History) (t Tenures, err error) {
	notes := h.Notes()
	type held struct {
		process int
		lock    string
	}
	open := make(map[held]*openTenure)
	under := make(map[uint64]write) // by value, which is unique
	var done []*openTenure
	for op := range checkutil.Budgeted(b, checkutil.OpBytes, h.Ops()) {
		at := held{op.Call.Process, op.Call.Key}
		now := open[at]
		if slices.Contains(writeOps, op.Call.F) {
			value, err := strconv.ParseUint(string(op.Call.Value), 10, 64)
			if _, twice := under[value]; err != nil || twice {
				return t, fmt.Errorf("event %d: the value of a guarded write must be a unique number", op.Call.Index)
			}
			under[value] = write{op.Call.Process, op.Call.Key, now}
		}
		switch f := op.Call.F; {
		case slices.Contains(acquireOps, f):
			if op.Return.Kind != history.OK {
				continue
			}
			elapsed, err := history.Strictly[struct {
				Token uint64 `json:"token"`
			}](op.Return.Value, "token")
			if err != nil {
				return t, fmt.Errorf("event %d: the answer to %s: %w", op.Return.Index, prose.Quote(f), err)
			}
			if now != nil {
				return t, fmt.Errorf("event %d: process %d has %s twice",
					op.Return.Index, op.Call.Process, prose.Quote(op.Call.Key))
			}
			open[at] = &openTenure{Tenure: Tenure{
				Lock: op.Call.Key, Process: op.Call.Process, Node: op.Call.Node, Token: elapsed.Token,
				Asked: op.Call.At, From: op.Return.At, Until: op.Return.At, Perhaps: history.Never,
				Ended: Unobserved, Index: op.Return.Index, Last: op.Return.Index,
			}}
			done = append(done, open[at])
		case now == nil: // the client holds no lock
		// A tenure is extended only by calls that succeeded or that the resource refused. They show that the client
		// believed that it held the lock. Any other call that failed may never have reached the client, or may have
		// reached a process that had been restarted.
		case slices.Contains(releaseOps, f):
			if op.Return.Kind == history.OK {
				now.until(op.Call, Released)
			}
			now.Perhaps = op.Return.At
			delete(open, at)
		case slices.Contains(writeOps, f) && op.Return.Kind == history.OK:
			now.until(op.Call, Unobserved)
		case slices.Contains(writeOps, f) && op.Return.Kind == history.Fail:
			if op.Return.Err == history.Stale {
				now.until(op.Call, Refused)
			}
			now.Perhaps = op.Return.At
			delete(open, at)
		}
	}
	type grant struct {
		held
		token uint64
	}
	granted := make(map[grant][]*openTenure)
	for _, one := range done {
		g := grant{held{one.Process, one.Lock}, one.Token}
		granted[g] = append(granted[g], one)
	}
	for l := range checkutil.Budgeted(b, 0, slices.Values(notes.Lost)) {
		var o *openTenure // the latest tenure that the loss can refer to
		candidates := granted[grant{held{l.What.Process, l.What.Lock}, l.What.Token}]
		b.Step(len(candidates))
		for _, one := range candidates {
			if !one.lost && one.Asked <= l.What.At && (o == nil || one.From > o.From) {
				o = one
			}
		}
		if o == nil {
			continue // the acquire's response was never recorded
		}
		o.lost = true
		if (o.Ended == Released || o.Ended == Refused) && o.Until < l.What.At {
			continue // the tenure had already ended
		}
		o.Until, o.Perhaps = max(o.From, l.What.At), max(o.From, l.What.At)
		o.Ended, o.Last = Notified, l.Index
	}
	slices.SortStableFunc(done, func(a, b *openTenure) int { return cmp.Compare(a.Index, b.Index) })
	places := make(map[*openTenure]int)
	for _, o := range done {
		places[o] = len(t.All)
		t.All = append(t.All, o.Tenure)
	}
	t.Overlaps = overlaps(t.All)
	return t, t.read(notes.Guarded, under, places)
}

// write is a call of a guarded write, with its process's tenure at the time, if any.
type write struct {
	process int
	lock    string
	under   *openTenure
}

// until extends a tenure to the time of a call.
func (o *openTenure) until(call history.Event, how TenureEnd) {
	o.Until, o.Ended, o.Last = max(o.From, call.At), how, call.Index
}

// read adds the writes that the resource logged, and matches them with their calls.
func (t *Tenures) read(
	observed []history.Observed[history.Guarded], calls map[uint64]write, places map[*openTenure]int,
) error {
	for _, s := range observed {
		c := calls[s.What.Value]
		place, ok := places[c.under]
		if !ok || c.process != s.What.Process || c.lock != s.What.Lock || t.All[place].Token != s.What.Token {
			return fmt.Errorf("event %d: the resource logged a write of %d by process %d with token %d of %s, but the process "+
				"made no such call", s.Index, s.What.Value, s.What.Process, s.What.Token, prose.Quote(s.What.Lock))
		}
		t.Writes = append(t.Writes, GuardedWrite{s.What, s.At, s.Index, place})
		if !s.What.Accepted {
			t.Refused++
		}
	}
	return nil
}

// overlaps returns the tenures that certainly overlap later ones of the same lock. all must be sorted by start.
func overlaps(all []Tenure) (found []Overlap) {
	open := make(map[string][]int) // by lock: tenures without an overlap that may still get one
	for i, t := range all {
		still := open[t.Lock][:0]
		for _, j := range open[t.Lock] {
			switch o := all[j]; {
			case o.Until <= t.From: // already ended
			case t.From < t.Until:
				found = append(found, Overlap{j, i})
			default: // t has no known duration
				still = append(still, j)
			}
		}
		open[t.Lock] = append(still, i)
	}
	return found
}

// longest returns the longest time for which a holder was unaware that another client had acquired the lock.
func (t Tenures) longest() (d time.Duration) {
	for _, o := range t.Overlaps {
		d = max(d, t.All[o.Holder].Until-t.All[o.Next].From)
	}
	return d
}

// noContention returns "" if there was contention: a client got a lock that it had requested while another client held
// it. Otherwise it explains why the tenures prove nothing.
func (t Tenures) noContention() string {
	latest := make(map[string]Tenure) // by lock: the tenure with the latest end so far
	for _, one := range t.All {
		before, ok := latest[one.Lock]
		if ok && before.Process != one.Process && one.Asked < before.Until {
			return ""
		}
		if !ok || one.Until > before.Until {
			latest[one.Lock] = one
		}
	}
	if len(t.All) == 0 {
		return "no client ever held a lock, so there is nothing to check: use a longer run, or a longer --ttl"
	}
	return "no client got a lock that it had requested while another client held it, so there was no " +
		"contention: use more clients (--clients), or a longer run"
}

// accepted returns each lock's accepted writes, in the order in which the resource applied them.
func (t Tenures) accepted() map[string][]GuardedWrite {
	byLock := make(map[string][]GuardedWrite)
	for _, w := range t.Writes {
		if w.Accepted {
			byLock[w.Lock] = append(byLock[w.Lock], w)
		}
	}
	return byLock
}

// locks returns the names of all locks that were held, sorted.
func (t Tenures) locks() (names []string) {
	for _, one := range t.All {
		names = append(names, one.Lock)
	}
	slices.SortFunc(names, strings.Compare)
	return slices.Compact(names)
}
