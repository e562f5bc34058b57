package liveness

import (
	"context"
	"fmt"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// upgrade checks that a rolling upgrade or downgrade was completed. The other checkers judge what clients saw.
type upgrade struct{}

func (upgrade) Check(_ context.Context, h *history.History) checking.Result {
	notes := h.Notes()
	switch u := notes.Upgrade; {
	case u == nil && notes.Recovery != nil && !notes.Recovery.Served:
		return checking.Unknownf("the members' versions were not read, because the cluster did not recover: see recovery").
			Because(checkutil.OutageReason(h))
	case u == nil:
		return checking.Unknownf("the run ended before the members' versions were read: let it finish").
			Because(checking.CutShort)
	case len(u.Left) > 0 && notes.Shortened() != "":
		return checking.Unknownf("%s never got %s, because %s: use a lower --rate, or more memory",
			prose.Quote(strings.Join(u.Left, ", ")), prose.Quote(u.To), notes.Shortened()).Because(checking.TestedTooLittle)
	case len(u.Left) > 0:
		return checking.Unknownf(
			"%s never got %s: the upgrade was refused or kept waiting; look at its faults, or use fewer others",
			prose.Quote(strings.Join(u.Left, ", ")), prose.Quote(u.To)).Because(checking.TestedTooLittle)
	case u.Why == "":
		return checking.NewTally(len(notes.MembersAt(h.End())), "member", nil).Passf(
			"all members were restarted with %s, and the cluster runs that version", prose.Quote(u.To))
	}
	why := fmt.Sprintf("all members were restarted with %s, but the healed cluster did not change to it within %s: %s",
		prose.Quote(notes.Upgrade.To), excuse.RecoverWithin(notes), prose.Quote(notes.Upgrade.Why))
	if cause := excuse.For(h).Cause(excuse.AnyNode, excuse.OutsideFault); cause != "" {
		return checking.Unknownf("%s, but %s", why, prose.Quote(cause)).Because(checking.NotServing)
	}
	if doubt := checkutil.NoCPU(h, lastHeal(notes)); doubt != "" {
		return checking.Unknownf("%s, but %s", why, doubt).Because(checking.TestedTooLittle)
	}
	final, _ := notes.Phase(history.PhaseFinal)
	stuck := checking.Finding{
		Anomaly: checking.Anomaly{Name: checking.StuckUpgrade, Why: why}, From: final.From, At: final.From +
			excuse.RecoverWithin(notes),
	}
	return checkutil.WithCaveat(h, checking.Result{Verdict: checking.Invalid, Why: why,
		Findings: []checking.Finding{stuck}})
}
