package history

import (
	"fmt"
	"time"
)

// FLeadership is a note of the Observer, in the phase "final": the outcome of making the event's node the leader, a
// [Leadership].
const FLeadership = "leadership"

// Leadership says how far the healed cluster got when a member was to lead it. Each step needs the one before it.
type Leadership struct {
	// Elapsed is how long the steps took, or how long the failed one was tried.
	Elapsed time.Duration `json:"took_ns"`
	// Led says that the member became the leader, and Wrote that it then acknowledged a write.
	Led   bool `json:"led"`
	Wrote bool `json:"wrote"`
	// Behind are the members that did not apply that write.
	Behind []string `json:"behind,omitempty"`
	// Advancing says that each of them was still applying entries when the wait ended.
	Advancing bool `json:"advancing,omitempty"`
	// Unread says that the member of a target file did not answer the final reads while it led.
	Unread bool `json:"unread,omitempty"`
	// CPUWait is as in [Recovery], for the time of this turn.
	CPUWait *float64 `json:"cpu_wait,omitempty"`
	// Why is the last error of the step that failed.
	Why string `json:"why,omitempty"`
}

func (r *noteReader) leadership(i int, rec *record, node string) error {
	l, err := Strictly[Leadership](r.h.valueOf(rec).Text(), "took_ns", "led", "wrote")
	for _, behind := range l.Behind {
		if err == nil {
			err = r.member(behind)
		}
	}
	switch {
	case err != nil:
		return fmt.Errorf("the leadership of %s: %w", quote(node), err)
	case r.in() != PhaseFinal:
		return fmt.Errorf("the leadership of %s is recorded outside of phase %s", quote(node), PhaseFinal)
	case l.Elapsed < 0 || l.Wrote && !l.Led || len(l.Behind) > 0 && !l.Wrote:
		return fmt.Errorf("the leadership of %s contradicts itself", quote(node))
	}
	r.Leaderships = append(r.Leaderships, Observed[Leadership]{i, rec.at, node, l})
	return nil
}
