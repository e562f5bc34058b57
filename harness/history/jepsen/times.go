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

// noise returns the largest step back that leaves the order of the lines credible. Other tools may count in any unit,
// so it is also no longer than the median call.
func noise(ops []operation) int64 {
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
		return maxNoise
	}
	slices.Sort(lengths)
	return min(maxNoise, lengths[len(lengths)/2])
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
	tolerance := noise(ops)
	if back <= tolerance {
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
