package workloads

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Deleter is the client interface with which the workload register deletes keys.
type Deleter interface {
	// Delete removes a key. It succeeds if the key is missing.
	Delete(ctx context.Context, key string) error
}

// Deletes go to keys of their own, so that the values of the other keys stay unique, which keeps their check fast. Such
// a key is written while it is the newest, is deleted some generations later, and then stays deleted. A member that is
// away for a while therefore has keys that its next snapshot lacks.
const (
	// One call in deletedEvery goes to these keys, and a generation lasts for deletedLife of those calls.
	deletedEvery, deletedLife = 8, 16
	// Even generations are deleted after shortLag more, and odd ones after longLag. Both must be even.
	shortLag, longLag = 2, 16
	// rereadGenerations is how far back the load reads them, and finalDeletedKeys limits their final reads.
	rereadGenerations, finalDeletedKeys = 64, 400
)

// ForTarget implements [workload.TargetFitter]. It adds deletes if the target has them.
func (w *register) ForTarget(can []capability.Name) workload.Workload {
	fitted := *w
	if slices.Contains(can, capability.Delete) {
		fitted.deleted = newSlots("d", 1, deletedEvery, deletedLife, w.Seed)
	}
	return &fitted
}

// ForTarget keeps the workload as it is, because its checkers need unique values.
func (w settlingRegister) ForTarget([]capability.Name) workload.Workload { return w }

func (w *register) deletes() bool { return w.deleted.lives != nil }

// nextDeletable chooses one of those keys, and an operation. f is the operation that the mix has chosen.
func (w *register) nextDeletable(r *rand.Rand, calls int, f string) (key, operation string) {
	generation := w.deleted.generation(0, calls)
	switch r.IntN(8) {
	case 0: // a key also gets a new value after its deletion
		f = remove
	case 1, 2:
		f = remove
		generation -= [2]int{shortLag, longLag}[generation%2]
	case 3, 4:
		generation -= int(between(r, 1, rereadGenerations))
		if f == write {
			f = read
		}
	}
	return w.deleted.name(0, max(0, generation)), f
}
