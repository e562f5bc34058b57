package history

import (
	"errors"
	"fmt"
	"math"
	"slices"
)

// Workload describes one of several workloads that run concurrently.
type Workload struct {
	Name string `json:"name"` // the workload's name
	// Slots is how many processes the workload has at a time. The workloads take their slots in order, from 0. Process
	// p is in slot p modulo the number of all slots.
	Slots int `json:"slots"`
	// Checkers are the checkers that judge the calls of this workload alone.
	Checkers []string `json:"checkers,omitempty"`
	// Operations are the operations that its clients call.
	Operations []string `json:"operations,omitempty"`
}

// WorkloadOf returns the name of the workload that a client's process belongs to.
func (t *Test) WorkloadOf(process int) string {
	slots := 0
	for _, w := range t.Workloads {
		slots += w.Slots
	}
	if slots == 0 {
		return t.Workload
	}
	slot := process % slots
	for _, w := range t.Workloads {
		slot -= w.Slots
		if slot < 0 {
			return w.Name
		}
	}
	return ""
}

// validateWorkloads checks the workloads that a run describes.
func validateWorkloads(all []Workload) error {
	const mostSlots = math.MaxInt32 // the highest process number
	for i, w := range all {
		switch {
		case w.Name == "" || slices.ContainsFunc(all[:i], func(other Workload) bool { return other.Name == w.Name }):
			return errors.New("the description of the run has a workload without a name, or two with one name")
		case w.Slots < 1 || w.Slots > mostSlots:
			return fmt.Errorf("workload %s has %d slots, but must have from 1 to %d", quote(w.Name), w.Slots, mostSlots)
		}
	}
	return nil
}

// ByWorkload returns a view of the history for each workload of its run, or else the history itself. A view has the
// calls of one workload and all other events, at their original indices. Its notes describe that workload as the run's
// only one, except that [Test].Workloads stays. A view is for reading, and does not grow with the history.
func (h *History) ByWorkload() []*History {
	notes := h.Notes()
	if h.workload != "" || notes.Test == nil || len(notes.Test.Workloads) == 0 {
		return []*History{h}
	}
	var views []*History
	for _, w := range notes.Test.Workloads {
		own, test := *notes, *notes.Test
		test.Workload, test.Operations = w.Name, w.Operations
		test.Checkers = slices.DeleteFunc(slices.Clone(test.Checkers), func(name string) bool {
			return !slices.Contains(w.Checkers, name) && slices.ContainsFunc(test.Workloads, func(other Workload) bool {
				return slices.Contains(other.Checkers, name)
			})
		})
		own.Test, own.Last = &test, notes.lasts[w.Name]
		views = append(views, &History{
			builder: h.builder, blocks: h.blocks, n: h.n, others: h.others, first: h.first, last: h.last, calls: h.calls,
			remarks: h.remarks, processNames: h.processNames, notes: &own, notesOf: h.n, workload: w.Name, tied: h.tied,
		})
	}
	return views
}

// hides reports whether a record is a call of another workload than the one that h is a view of.
func (h *History) hides(r *record) bool {
	return h.workload != "" && r.process >= 0 && h.notes.Test.WorkloadOf(int(r.process)) != h.workload
}

// IsView reports whether h has the calls of only one of its run's workloads; see [History.ByWorkload].
func (h *History) IsView() bool { return h.workload != "" }
