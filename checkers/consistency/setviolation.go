package consistency

import (
	"fmt"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/canonical"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// setViolation is a read of a set that is wrong about one element.
type setViolation struct {
	anomaly string
	value   canonical.ID
	how     string
	// other is the call that contradicts the read, or noCall.
	other, read int
}

func (c *setCheck) text(value canonical.ID) string { return prose.Quote(c.values.Text(value)) }

// missing classifies an element that a read lacks. The element is lost if the last read lacks it too. The violation
// then names the first read of the final run of reads that lack it. There is none if the read may have been allowed
// to be stale.
func (c *setCheck) missing(m *member, read history.Call) (*setViolation, error) {
	if c.fresh.doubt(read) {
		return nil, nil
	}
	gone := read.Index()
	for later := range c.h.Calls() {
		if later.Index() <= read.Index() || later.KeyID() != read.KeyID() || later.F() != "read" ||
			later.Kind() != history.OK {
			continue
		}
		has := false
		if err := c.scan(later, func(value canonical.ID) { has = has || value == m.value }); err != nil {
			return nil, err
		}
		if has {
			gone = noCall
		} else if gone == noCall {
			gone = later.Index()
		}
	}
	if gone == noCall {
		const how = "is missing from a read after it was there, and is there again later"
		return &setViolation{checking.StaleElement, m.value, how, m.witness, read.Index()}, nil
	}
	return &setViolation{checking.LostElement, m.value, "is lost: no later read has it", m.witness, gone}, nil
}

func (c *setCheck) explain(v *setViolation) checking.Result {
	read, element := c.h.Op(v.read), c.text(v.value)
	where := prose.Seconds(read.Return.At)
	if read.Call.Node != "" {
		where = prose.Quote(read.Call.Node) + " at " + where
	}
	of := "the set"
	if read.Call.Key != "" {
		of = prose.Key(read.Call.Key)
	}
	why := fmt.Sprintf("%s of %s %s (%s)", element, of, v.how, where)
	t := checking.Timeline{
		Key: foreign.Clip(read.Call.Key, prose.MaxText), Of: of, About: "about one element",
		Whole: c.h.CallsOf(c.h.Call(v.read).KeyID()), Anomaly: &checking.Anomaly{Name: v.anomaly, Why: why},
	}
	for _, index := range []int{v.other, v.read} {
		if index == noCall {
			continue
		}
		op, text := c.h.Op(index), "read, with "+element
		switch {
		case op.Call.F != "read":
			text = prose.Quote(prose.Operation(op))
		case index == v.read && (v.anomaly == checking.LostElement || v.anomaly == checking.StaleElement):
			text = "read, without " + element
		}
		t.Add(op, text)
	}
	if v.anomaly == checking.StaleElement && !c.fresh.stale {
		why += "; if reads may be stale, use --checker set:" + checkutil.ModelEventual
	}
	return t.Result(v.anomaly, "", why)
}
