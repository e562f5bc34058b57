package raftrules

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// wire checks the rules of Raft (Figures 2 and 3) on the messages that the tap recorded. docs/reference/checking.md
// has the rules and their limits.
//
// A message was seen as it left its sender, so the checker never assumes that it arrived. The order of two messages
// proves only that the first is no answer to the second. All else is ordered by terms, and by the starts of processes.
type wire struct{ checking.Options }

// KindMessages attaches the Raft messages that prove a violation: an [Exchange].
const KindMessages = "messages"

// Exchange is a violation of a rule of Raft, and the messages that prove it.
type Exchange struct {
	Anomaly checking.Anomaly `json:"anomaly"`
	// Messages are ordered by the time at which they were sent.
	Messages []SentMessage `json:"messages"`
}

// SentMessage is a message in an [Exchange].
type SentMessage struct {
	Index   int             `json:"index"` // of the event
	From    string          `json:"from"`
	Message history.Message `json:"message"`
	// Culprit marks the message that breaks the rule.
	Culprit bool `json:"culprit,omitempty"`
}

func (c wire) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, c.Options, h, c.checkIfReadable)
}

// checkIfReadable does not hold it against a run if sunder has only assumed a transport, and cannot read the traffic.
func (c wire) checkIfReadable(b *budget.Budget, h *history.History) checking.Result {
	r := c.check(b, h)
	if r.Verdict == checking.Unknown && h.Notes().Test.Has(history.ImpliedTransport) {
		return partial(checking.Uncheckedf("the members may not use the transport of their library, which the target "+
			"file's field raft can describe: %s", r.Why))
	}
	return r
}

func (wire) check(b *budget.Budget, h *history.History) checking.Result {
	notes := h.Notes()
	if len(notes.Taps) == 0 {
		return partial(checking.Uncheckedf("the run recorded no tap"))
	}
	tap := notes.Taps[len(notes.Taps)-1].What
	switch {
	case tap.Off != "":
		return partial(checking.Uncheckedf("%s", prose.Printable(tap.Off)))
	case len(notes.Messages) == 0 && tap.Lost != "":
		return checking.Unknownf(
			"the tap could not follow the traffic (%s): check the target's Raft protocol, or use --no-tap",
			prose.Printable(tap.Lost))
	case len(notes.Messages) == 0 && len(notes.MembersAt(-1)) == 1:
		return checking.Uncheckedf("a single member sends no messages")
	case len(notes.Messages) == 0:
		return checking.Unknownf(
			"no connection to the peer port carried messages of %s: check the target's Raft protocol, or use "+
				"--no-tap", prose.Quote(tap.Protocol))
	}
	groupOf := checkutil.RaftGroupOf(notes)
	groups := map[string][]wireNote{}
	for _, m := range notes.Messages {
		groups[groupOf(m.Node)] = append(groups[groupOf(m.Node)], m)
	}
	if len(groups) > 1 {
		return checkGroups(b, notes, groups)
	}
	r := applyRules(b, notes, notes.Messages)
	tally := checking.NewTally(len(notes.Messages), "recorded message", r.excuses.Take())
	rest := tally.Passf("%s", r.coverage())
	switch blind := r.blindShare(h.End()); {
	case r.loss == nil:
	case r.granted == 0:
		rest = tally.Unknownf("the tap missed traffic (%s), and saw no vote: repeat the run",
			prose.Printable(r.loss.What.Lost)).Because(checking.TestedTooLittle)
	case blind > 0.5:
		rest = tally.Unknownf("the tap missed traffic (%s) in terms that make up %.0f %% of the load: repeat the run",
			prose.Printable(r.loss.What.Lost), 100*blind).Because(checking.TestedTooLittle)
	case rest.Verdict == checking.Valid:
		rest = partial(rest)
	}
	return checking.Combine(rest, r.found...)
}

func applyRules(b *budget.Budget, notes *history.Notes, messages []wireNote) *raftRules {
	r := newRaftRules(b, notes)
	for m := range checkutil.Budgeted(b, 2*checkutil.NoteBytes, slices.Values(messages)) {
		r.checkMessage(m)
	}
	return r
}

// checkGroups checks each Raft group on its own. That finds violations, but is no pass: the tap chooses the messages to
// record as if there were one group.
func checkGroups(b *budget.Budget, notes *history.Notes, groups map[string][]wireNote) checking.Result {
	var found []checking.Violation
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		for _, v := range applyRules(b, notes, groups[name]).found {
			found = checkutil.Group(found, v)
		}
	}
	return checking.Combine(partial(checking.Uncheckedf("the members form %d Raft groups, whose logs and commits "+
		"cannot be checked; if they must form one, set the target file's field raft.all_vote", len(groups))), found...)
}

// blindShare returns the share of the load that losses of the tap affect. The tally cannot show it, because a long term
// has no more recorded messages than a short one.
func (r *raftRules) blindShare(end time.Duration) float64 {
	load, ok := r.notes.Phase(history.PhaseLoad)
	load.To = min(load.To, end)
	if !ok || load.To <= load.From {
		return 0
	}
	return 1 - r.excuses.Uncovered(excuse.TapLoss, load.From, load.To).Seconds()/(load.To-load.From).Seconds()
}

// partial marks a result of a run whose tap may have missed a violation.
func partial(r checking.Result) checking.Result {
	r.Partial = checking.TestedTooLittle
	return r
}

// coverage says what was checked, and what was not.
func (r *raftRules) coverage() string {
	t := r.notes.Taps[len(r.notes.Taps)-1].What
	why := fmt.Sprintf("%s and %s follow Raft's rules",
		prose.Count(len(r.leaders), "leader"), prose.Count(r.granted, "vote"))
	if t.Messages > 0 { // the counters are recorded at the end of a run
		why += fmt.Sprintf(" (%d of %d messages recorded; %d copies of entries compared",
			len(r.notes.Messages), t.Messages, t.Entries)
		if t.Timed > 0 {
			why += fmt.Sprintf("; %d answers sent after a sync", t.Timed)
		}
		why += ")"
	}
	switch {
	case t.NoSync:
		why += "; members may not sync, so syncs and what survives a restart were not checked"
	case !t.Syncs:
		why += "; syncs were not checked, because the run has no simulated disks"
	}
	atEnd := func(rule *excuse.Rule) bool {
		return r.excuses.Covers(rule, excuse.AnyNode, history.Never, history.Never)
	}
	if atEnd(excuse.UnknownVoters) || atEnd(excuse.JoiningVoters) {
		why += "; quorums were not checked, because the voters are not known"
	}
	if r.loss != nil {
		affected := "from then on"
		if t.WholeFrom > 0 {
			affected = fmt.Sprintf("in some terms before %d", t.WholeFrom)
		}
		why += fmt.Sprintf("; the tap missed traffic from %s on (%s), so syncs, commits, quorums and the logs of "+
			"candidates were not checked %s", prose.Seconds(r.loss.At), prose.Printable(r.loss.What.Lost), affected)
	}
	return why
}

// report adds a violation. The culprit is the message that breaks the rule, given the others.
func (r *raftRules) report(anomaly, variant, why string, culprit wireNote, others ...wireNote) {
	r.found = checkutil.Group(r.found, messageViolation(anomaly, variant, why, culprit, others...))
}

func messageViolation(anomaly, variant, why string, culprit wireNote, others ...wireNote) checking.Violation {
	x := Exchange{Anomaly: checking.Anomaly{Name: anomaly, Why: why}}
	var proof []checking.Evidence
	for _, m := range append(others, culprit) {
		if slices.ContainsFunc(proof, func(e checking.Evidence) bool { return e.Index == m.Index }) {
			continue
		}
		e := checkutil.Observation(m.Index, m.Node, m.What.Sent, describeMessage(m.What))
		e.Culprit = m.Index == culprit.Index
		proof, x.Messages = append(proof, e), append(x.Messages, SentMessage{m.Index, m.Node, m.What, e.Culprit})
	}
	slices.SortStableFunc(x.Messages, func(a, b SentMessage) int { return cmp.Compare(a.Message.Sent, b.Message.Sent) })
	f := checking.NewFinding(x.Anomaly, "", proof...)
	f.Variant, f.Term, f.At = variant, culprit.What.Term, x.Messages[len(x.Messages)-1].Message.Sent
	return checking.Violation{Continued: true, Result: checking.Result{
		Verdict: checking.Invalid, Why: why, Ops: f.Events(), Findings: []checking.Finding{f},
		Attach: checking.Attach(KindMessages, x),
	}}
}

// describeMessage says what a node did by sending a message.
func describeMessage(m history.Message) string {
	to := prose.Quote(m.To)
	switch {
	case m.Type == history.MessageRequestVote:
		return fmt.Sprintf("asked %s for a vote in term %d, its log ending with %s", to, m.Term, describeEntry(m))
	case m.Type == history.MessageVote:
		return fmt.Sprintf("voted for %s in term %d", to, m.Term)
	case m.Type == history.MessageAck && m.Index > 0:
		return fmt.Sprintf("acknowledged entry %d to %s in term %d", m.Index, to, m.Term)
	case m.Type == history.MessageAck:
		return fmt.Sprintf("answered %s in term %d", to, m.Term)
	case m.Type == history.MessageLack:
		return fmt.Sprintf("told %s in term %d that it lacked entry %d", to, m.Term, m.Index)
	case m.Type == history.MessageWait:
		return fmt.Sprintf("answered %d or more heartbeats of %s in term %d, while it lacked entries up to %d",
			history.WaitAnswers, to, m.Term, m.Commit)
	case m.Entry != nil:
		return fmt.Sprintf("sent %s entry %d of term %d with checksum %08x", to, m.Entry.Index, m.Entry.Term, m.Entry.Sum)
	case m.Type == history.MessageAppend:
		return fmt.Sprintf("sent %s commit index %d as leader of term %d", to, m.Commit, m.Term)
	}
	return fmt.Sprintf("sent %s a %s as leader of term %d", to, m.Type, m.Term)
}

func describeEntry(m history.Message) string {
	return fmt.Sprintf("entry %d of term %d", m.Index, m.LogTerm)
}
