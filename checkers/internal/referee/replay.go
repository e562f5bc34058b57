package referee

import "fmt"

// Replay returns an error unless order is a linearization of n operations, which means that
//
//   - it has every operation once, except that indeterminate ones may be missing;
//   - a register that executes them in this order returns what the clients saw;
//   - each can take effect within its interval, no earlier than its predecessor;
//   - the operations of each client keep their order.
func (r *Register[V]) Replay(n int, operation func(i int) Step[V], order []uint32) error {
	placed := make([]bool, n)
	now := state[V]{value: r.Initial}
	var time int64
	last := map[uint32]uint32{} // by client
	for place, i := range order {
		if int(i) >= n || placed[i] {
			return fmt.Errorf("position %d of the order: operation %d is not one of %d, or appears twice", place, i, n)
		}
		placed[i] = true
		step := operation(int(i))
		if place == 0 {
			time = step.Call
		}
		// The earliest time at which it can take effect after its predecessors.
		time = max(time, step.Call)
		if step.Return < time {
			return fmt.Errorf("position %d of the order: operation %d ended before an earlier one in the order began", place, i)
		}
		if step.Client != 0 {
			if last[step.Client] > i {
				return fmt.Errorf("position %d of the order: operation %d follows a later one of its client", place, i)
			}
			last[step.Client] = i
		}
		var ok bool
		now, ok = r.after(now, &step)
		if !ok {
			return fmt.Errorf("position %d of the order: operation %d is illegal for a register", place, i)
		}
	}
	for i, there := range placed {
		if !there && operation(i).Return != Never {
			return fmt.Errorf("operation %d is missing from the order", i)
		}
	}
	return nil
}
