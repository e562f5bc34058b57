package consistency

import (
	"encoding/json"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// maxLocalDelay is the time within which a member must report a change of its own state. A late notification counts
// here, so it is longer than [maxWakeupDelay].
const maxLocalDelay = 2 * maxWakeupDelay

// localAnswers has the waits that a member answered from its own state with a change, in the order of their starts.
type localAnswers map[nodeKey][]shownChange

type nodeKey struct{ node, key string }

func localAnswersOf(b *budget.Budget, h *history.History) localAnswers {
	all := localAnswers{}
	for c := range checkutil.Budgeted(b, 0, h.Calls()) {
		var reported history.Woken
		answered := c.F() == await && c.Kind() == history.OK && json.Unmarshal(c.Answer().Text(), &reported) == nil
		if answered && reported.Local && reported.Woken {
			b.Reserve(checkutil.CallBytes)
			id := nodeKey{c.Node(), c.Key()}
			all[id] = append(all[id], shownChange{c, reported.Version})
		}
	}
	return all
}

// miss reports whether a local wait stayed open for too long after its member had shown the change to a later one. The
// member needs no other to notify its client, so neither elections nor the faults of others excuse it.
func (all localAnswers) miss(excuses *excuse.Ledger, wait history.Call, asked history.Awaited) (m miss, missed bool) {
	answers := all[nodeKey{wait.Node(), wait.Key()}]
	later := sort.Search(len(answers), func(i int) bool { return answers[i].Begin() > wait.Begin() })
	gaveUp := min(wait.Begin()+time.Duration(asked.Patience)*time.Millisecond, wait.End())
	for _, shown := range answers[later:] {
		if shown.End() > gaveUp-maxLocalDelay {
			break
		}
		if shown.highest > asked.Version {
			from, to, ok := excuses.Unexplained(wait.Index(), wait.Node(), wait.Begin(), shown.End(), gaveUp, maxLocalDelay)
			return miss{shown, period{from, to}, to - from}, ok
		}
	}
	return m, false
}
