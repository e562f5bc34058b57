package checkers

import (
	"context"
	"fmt"
	"strings"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// upgrade checks that a rolling upgrade or downgrade was completed. The other checkers judge what clients saw.
type upgrade struct{}

func (upgrade) Check(_ context.Context, h *history.History) Result {
	notes := h.Notes()
	switch u := notes.Upgrade; {
	case u == nil && notes.Recovery != nil && !notes.Recovery.Served:
		return unknownf("the members' versions were not read, because the cluster did not recover: see recovery")
	case u == nil:
		return unknownf("the run ended before the members' versions were read: let it finish")
	case len(u.Left) > 0:
		return unknownf("%s never got %s: the upgrade was refused or kept waiting; look at its faults, or use fewer others",
			quoted(strings.Join(u.Left, ", ")), quoted(u.To))
	case u.Why == "":
		return tallied(len(notes.MembersAt(h.End())), "member", nil).passf(
			"all members were restarted with %s, and the cluster runs that version", quoted(u.To))
	}
	why := fmt.Sprintf("all members were restarted with %s, but the healed cluster did not change to it within %s: %s",
		quoted(notes.Upgrade.To), excuse.RecoverWithin(notes), quoted(notes.Upgrade.Why))
	if doubt := starvedOut(h); doubt != "" {
		return unknownf("%s, but %s", why, doubt)
	}
	final, _ := notes.Phase(history.PhaseFinal)
	stuck := Finding{
		Anomaly: Anomaly{Name: StuckUpgrade, Why: why}, From: final.From, At: final.From + excuse.RecoverWithin(notes),
	}
	return caveated(h, Result{Verdict: Invalid, Why: why, Findings: []Finding{stuck}})
}
