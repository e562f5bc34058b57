package consistency

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/canonical"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// accesses are the reads and writes of registers in which no value is written twice. A value
// then identifies its write, which lets the checkers of weak models work without a search.
type accesses struct {
	h        *history.History
	initial  string   // canonical JSON
	all      []access // in the order of their invocations
	versions []version
	ids      map[valueOfKey]int // indices into versions
}

// An access is a read that succeeded, or any write or compare-and-set.
type access struct {
	history.Call
	// saw and wrote are indices into versions, or none. A compare-and-set that took effect saw its expected value.
	saw, wrote int
}

// A version is a value of a key. The value is canonical JSON, and empty for the initial version.
type version struct {
	valueOfKey
	writer int // an index into all, or none
}

type valueOfKey struct {
	key   int
	value string
}

const none = -1

// accessesOf returns an error if the history has other operations, or writes a value twice.
func accessesOf(b *budget.Budget, h *history.History, initial json.RawMessage) (*accesses, error) {
	start, _ := canonical.Of(history.ValueOf(initial))
	a := &accesses{h: h, initial: cmp.Or(start, "null"), ids: map[valueOfKey]int{}}
	for c := range checkutil.Budgeted(b, checkutil.OpBytes, h.Calls()) {
		var err error
		id := func(v history.Value) int {
			text, ok := canonical.Of(v)
			if !ok {
				err = fmt.Errorf("event %d: the value %s %s", c.Index(), prose.Quote(string(v.Text())), extremeNumber)
			}
			if text = cmp.Or(text, "null"); text == a.initial {
				text = ""
			}
			return a.version(valueOfKey{c.KeyID(), text})
		}
		one := access{c, none, none}
		switch old, value, isPair := c.Asked().Pair(); {
		case c.F() == "read" && c.Kind() != history.OK:
			continue
		case c.F() == "read":
			one.saw = id(c.Answer())
		case c.F() == "write":
			one.wrote = id(c.Asked())
		case c.F() == "cas" && isPair:
			one.saw, one.wrote = id(old), id(value)
		default:
			return nil, fmt.Errorf("event %d: %s is not a read, a write or a cas of [old, new]", c.Index(), prose.Quote(c.F()))
		}
		if err != nil {
			return nil, err
		}
		if one.wrote != none {
			v := &a.versions[one.wrote]
			if v.value == "" || v.writer != none {
				return nil, fmt.Errorf("event %d: %s already had the value %s, but this checker needs unique values",
					c.Index(), prose.Key(c.Key()), a.text(one.wrote))
			}
			v.writer = len(a.all)
		}
		a.all = append(a.all, one)
	}
	return a, nil
}

func (a *accesses) version(of valueOfKey) int {
	id, ok := a.ids[of]
	if !ok {
		id = len(a.versions)
		a.ids[of], a.versions = id, append(a.versions, version{of, none})
	}
	return id
}

func (a *accesses) text(version int) string {
	return prose.Quote(cmp.Or(a.versions[version].value, a.initial))
}

// last returns the version that the key had after the access.
func (c access) last() int {
	if c.wrote != none {
		return c.wrote
	}
	return c.saw
}

// effective reports for each access whether it certainly took effect: it succeeded, or one that did saw its value. It
// returns a violation instead if such an access saw a value that no write can have stored.
func (a *accesses) effective() (applied []bool, violation *checking.Result) {
	applied = make([]bool, len(a.all))
	for first := range a.all {
		if a.all[first].Kind() != history.OK {
			continue
		}
		seen := a.all[first].End()
		for i := first; !applied[i]; { // follows indeterminate compare-and-sets back
			c := a.all[i]
			applied[i] = true
			if c.saw == none || a.versions[c.saw].value == "" {
				break
			}
			saw := fmt.Sprintf("%s of %s was seen at %s", a.text(c.saw), prose.Key(c.Key()), prose.Seconds(seen))
			switch writer := a.versions[c.saw].writer; {
			case writer == none || a.all[writer].Begin() > seen:
				return nil, new(a.violation(checking.PhantomValue, "the value "+saw+", but no write of it had begun", i))
			case a.all[writer].Kind() == history.Fail:
				return nil, new(a.violation(checking.DirtyRead, "the value "+saw+", but its write failed", writer, i))
			case a.all[writer].Kind() == history.Info:
				i = writer
			}
		}
	}
	return applied, nil
}

// violation returns the result that some accesses prove. The last of them is the culprit.
func (a *accesses) violation(anomaly, why string, proof ...int) checking.Result {
	key := a.all[proof[0]].Key()
	t := checking.Timeline{Key: key, About: "which break the promise", Whole: a.h.CallsOf(a.all[proof[0]].KeyID())}
	for _, i := range proof {
		if a.all[i].Key() != key {
			t.Key, t.Of, t.Whole = "", "the store", len(a.all)
		}
	}
	for _, i := range proof {
		op := a.h.Op(a.all[i].Index())
		text := prose.Operation(op)
		if t.Of != "" {
			text = a.all[i].Key() + ": " + text
		}
		t.Add(op, prose.Printable(text))
	}
	return checkutil.WithCaveat(a.h, t.Result(anomaly, "", why))
}
