package coordination

import (
	"context"
	"fmt"
	"slices"
	"sort"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// modelSingle is the model of the checker leader that ignores terms.
const modelSingle = "single"

// single checks that at most one node leads at a time. It is for systems whose members accept messages with an old
// term, so that a second leader does harm. In Raft, by contrast, a deposed leader may harmlessly believe for a while
// that it still leads.
//
// The check uses the statuses that nodes report. Two nodes lead at once if the first reports that it leads, then the
// second does, and then the first does again for the same term. The reports must be far enough apart for their order to
// be certain.
type single struct{ checking.Options }

func (c single) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, c.Options, h, c.check)
}

func (single) check(b *budget.Budget, h *history.History) checking.Result {
	notes := h.Notes()
	_, loaded := notes.Phase(history.PhaseLoad)
	if !loaded && notes.Test != nil {
		return checking.Result{Reason: checking.NotServing,
			Why: "the cluster never served, and several nodes may lead before it does"}
	}
	type reign struct {
		first, last history.Observed[history.Status]
	}
	var reigns []reign
	open := make(map[string]int) // by node: the index of its current reign
	var leads []history.Observed[history.Status]
	excuses := excuse.For(h)
	for s := range checkutil.Budgeted(b, 2*checkutil.NoteBytes, slices.Values(notes.Statuses)) {
		i, reigning := open[s.Node]
		if reigning && s.What.Role == "leader" &&
			excuses.Excuses(s.Index, s.Node, reigns[i].last.At+1, s.At, excuse.Outage) {
			reigning = false
		}
		if s.What.Role != "leader" {
			delete(open, s.Node)
			continue
		}
		if excuses.Excuses(s.Index, s.Node, s.At, s.At, excuse.Launch) {
			continue
		}
		leads = append(leads, s)
		if reigning && reigns[i].first.What.Term == s.What.Term {
			reigns[i].last = s
			continue
		}
		open[s.Node] = len(reigns)
		reigns = append(reigns, reign{s, s})
	}
	for _, r := range reigns {
		from := sort.Search(len(leads), func(i int) bool { return leads[i].At >= r.first.At+checkutil.MaxStatusDelay })
		for _, s := range leads[from:] {
			if s.At > r.last.At-checkutil.MaxStatusDelay {
				break
			}
			if s.Node == r.first.Node {
				continue
			}
			return checking.Result{
				Verdict: checking.Invalid, Ops: []int{r.first.Index, s.Index, r.last.Index},
				Findings: []checking.Finding{leadersAtOnce(r.first, s, r.last)},
				Why: fmt.Sprintf("two nodes led at once: %s said at %s that it leads%s, %s said so at %s%s, and %s "+
					"still did at %s", prose.Quote(r.first.Node), prose.Seconds(r.first.At), termClause(r.first.What.Term),
					prose.Quote(s.Node),
					prose.Seconds(s.At), termClause(s.What.Term), prose.Quote(r.first.Node), prose.Seconds(r.last.At)),
			}
		}
	}
	if len(notes.Claims) == 0 && len(reigns) == 0 {
		return checking.Unknownf("no node ever said that it leads, so there is nothing to check: use a longer run").
			Because(checking.TestedTooLittle)
	}
	return checking.NewTally(len(notes.Statuses), "status report", excuses.Take()).Passf(
		"leaders were elected %s, and no two led at once, as far as their status could be read",
		prose.Times(len(Elections(notes))+1))
}

// leadersAtOnce returns the finding for a claim to lead that lies between two claims of another node.
func leadersAtOnce(first, other, last history.Observed[history.Status]) checking.Finding {
	why := fmt.Sprintf("%s said at %s that it leads, while %s did from %s to %s", prose.Quote(other.Node),
		prose.Seconds(other.At), prose.Quote(first.Node), prose.Seconds(first.At), prose.Seconds(last.At))
	return checking.NewFinding(checking.Anomaly{Name: checking.LeadersAtOnce, Why: why}, "",
		checkutil.Observation(first.Index, first.Node, first.At, "claimed to lead"),
		checkutil.Observation(other.Index, other.Node, other.At, "also claimed to lead").AsCulprit(),
		checkutil.Observation(last.Index, last.Node, last.At, "still claimed to lead"))
}

func termClause(term uint64) string {
	if term == 0 {
		return ""
	}
	return fmt.Sprintf(" (term %d)", term)
}
