package sim

import "context"

// Search simulates the seeds from 1 to seeds, and returns the first violation, minimized by [Shrink]. It returns nil if
// it finds none before ctx is done.
func Search(ctx context.Context, seeds uint64, o Options) *Violation {
	for seed := uint64(1); seed <= seeds && ctx.Err() == nil; seed++ {
		if Run(seed, o) != nil {
			_, v := Shrink(ctx, seed, o)
			return v
		}
	}
	return nil
}
