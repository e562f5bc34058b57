package jepsen

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// setTime reads the field :time: a number, or a date in the format of RFC 3339. It reports false for any other value.
func (o *operation) setTime(value []byte) bool {
	text := strings.Trim(string(value), `"`)
	if at, err := strconv.ParseInt(text, 10, 64); err == nil {
		o.time = at
		return at >= -1 // Jepsen writes -1 for a missing time
	} else if at, err := strconv.ParseFloat(text, 64); err == nil && at >= 0 && at < math.MaxInt64 {
		whole, fraction := math.Modf(at)
		o.time, o.billionths = int64(whole), int32(fraction*1e9)
	} else if at, err := time.Parse(time.RFC3339, text); err == nil {
		o.time = at.UnixNano()
	} else {
		return isNil(value)
	}
	return true
}

// scaleFractions reads the times as seconds if one has a fraction, unless they are too large for that.
func scaleFractions(ops []operation) {
	const second = int64(time.Second)
	if !slices.ContainsFunc(ops, func(o operation) bool { return o.billionths > 0 }) ||
		slices.ContainsFunc(ops, func(o operation) bool { return o.time >= math.MaxInt64/second }) {
		return
	}
	for i := range ops {
		if o := &ops[i]; o.time >= 0 {
			o.time = o.time*second + int64(o.billionths)
		}
	}
}

// maxNoise is the largest step back that can be clock noise. Jepsen's threads read the clock just before they append
// to the history, so its times go back by microseconds.
const maxNoise = int64(time.Millisecond)

// Other tools may count in any unit, so noise is also at most one noiseShare-th of the median call.
const noiseShare = 10

// medianCall returns the median length of the calls that have times.
func medianCall(ops []operation) int64 {
	var lengths []int64
	began := map[int]int64{}
	for _, o := range ops {
		if o.kind == history.Invoke {
			began[o.process] = o.time
		} else if at := began[o.process]; at >= 0 && o.time >= at {
			lengths = append(lengths, o.time-at)
		}
	}
	if len(lengths) == 0 {
		return math.MaxInt64
	}
	slices.Sort(lengths)
	return lengths[len(lengths)/2]
}

// ignoredClock returns a field that all operations have instead of a readable :time, and that goes back; or "".
func ignoredClock(ops []operation) string {
	last, count, back := map[string]string{}, map[string]int{}, map[string]bool{}
	for _, o := range ops {
		if o.time >= 0 {
			return ""
		}
		for _, f := range o.suspects {
			if f.role != clock {
				continue
			}
			value := strings.Trim(f.value, `"`)
			back[f.name] = back[f.name] || earlier(value, last[f.name])
			last[f.name] = value
			count[f.name]++
			if back[f.name] && count[f.name] == len(ops) {
				return f.name
			}
		}
	}
	return ""
}

// earlier compares two times as numbers or, if they are equally long, as text.
func earlier(a, b string) bool {
	x, errA := strconv.ParseFloat(a, 64)
	y, errB := strconv.ParseFloat(b, 64)
	if errA == nil && errB == nil {
		return x < y
	}
	return len(a) == len(b) && a < b
}

// sortByTime sorts the operations if their times go back by more than noise, as they do where the logs of clients
// were joined. It reports whether it did. An error comes with the operation at fault.
func sortByTime(ops []operation) (sorted bool, culprit *operation, err error) {
	scaleFractions(ops)
	var latest, back int64
	for _, o := range ops {
		if o.time >= 0 {
			latest, back = max(latest, o.time), max(back, latest-o.time)
		}
	}
	if back == 0 {
		return false, nil, nil
	}
	median := medianCall(ops)
	tolerance := min(maxNoise, median) // within one process, where the order of the lines is certain
	if back <= min(maxNoise, median/noiseShare) {
		return false, nil, nil
	}
	last := map[int]int64{} // by process
	for i := range ops {
		o := &ops[i]
		switch {
		case o.time < 0:
			return false, o, errors.New("times go back, but the operations cannot be sorted, because this one has no :time")
		case last[o.process]-o.time > tolerance:
			return false, o, fmt.Errorf(":time goes back from %d to %d within one process: record with a monotonic clock, "+
				"or remove :time if the lines are in order", last[o.process], o.time)
		}
		o.time = max(o.time, last[o.process])
		last[o.process] = o.time
	}
	slices.SortStableFunc(ops, func(a, b operation) int { return cmp.Compare(a.time, b.time) })
	return true, nil, nil
}
