package nodelog

import (
	"bytes"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

const (
	// maxAlarmKinds limits the different alarms of one process.
	maxAlarmKinds = 200
	// After freeRepeats of one alarm, one is admitted in each repeatInterval. They never end, because a fault may excuse
	// the early ones only.
	freeRepeats    = 20
	repeatInterval = time.Second
)

// AlarmLimit selects the alarms of one process to record, because a broken program may log them without end. Repeats
// of one alarm never displace another. The zero value has seen none.
type AlarmLimit struct {
	kinds     int
	byPattern map[string]*alarmCount
}

type alarmCount struct {
	admitted int
	last     time.Time
}

// Admit returns nil if an alarm is to be recorded, and otherwise the gap that it leaves.
func (l *AlarmLimit) Admit(what string, line []byte, now time.Time) *history.Gap {
	pattern := what + ":" + string(appendPattern(nil, line))
	if seen := l.byPattern[pattern]; seen != nil {
		if seen.admitted >= freeRepeats && now.Sub(seen.last) < repeatInterval {
			return &history.Gap{In: history.GapInAlarms, Why: "repeats of an alarm were sampled once a second", Expected: true}
		}
		seen.admitted++
		seen.last = now
		return nil
	}

	// The header and the summary of a race count as one alarm, so that both are admitted or neither.
	if !bytes.HasPrefix(line, []byte(RaceSummary)) {
		l.kinds++
	}
	if l.kinds > maxAlarmKinds {
		return &history.Gap{In: history.GapInAlarms, Why: "a process logged too many different alarms"}
	}
	if bytes.HasPrefix(line, []byte(raceHeader)) {
		return nil // all races have the same header, and the detector reports each race once
	}

	if l.byPattern == nil {
		l.byPattern = map[string]*alarmCount{}
	}
	l.byPattern[pattern] = &alarmCount{admitted: 1, last: now}
	return nil
}
