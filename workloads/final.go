package workloads

import "slices"

// finalSample chooses which of the generations 0 to last the final reads cover. If there are more than most, it takes
// half from the newest and spreads the rest evenly. Lost data is found only if it is read, and clients have long moved
// on from the old keys.
func finalSample(last, most int) (numbers []int) {
	young := (most + 1) / 2
	older := last + 1 - young
	if older <= most-young {
		young, older = last+1, 0
	}
	for i := range min(older, most-young) {
		numbers = append(numbers, i*older/(most-young))
	}
	for i := range young {
		numbers = append(numbers, last-i)
	}
	slices.Sort(numbers)
	return numbers
}
