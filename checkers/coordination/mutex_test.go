package coordination

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestMutex(t *testing.T) {
	right := func() *lockHistory {
		return newLockHistory(t).acquire(1, "a", 0, 10, 1).write(1, "a", 11, 12, 13, 1, true).release(1, "a", 20, 30).
			acquire(2, "a", 5, 21, 2).write(2, "a", 22, 23, 24, 2, true).release(2, "a", 40, 41)
	}
	for name, c := range map[string]struct {
		h       *lockHistory
		verdict checking.Verdict
		detail  string
	}{
		"right": {right(), checking.Valid, "clients held 1 lock 2 times, and no lock was held by two at once; the resource accepted 2 writes in the order of their holders"},
		"the answer that it is given up is not waited for": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).release(1, "a", 20, 90).acquire(2, "a", 5, 21, 2), checking.Valid, "held 1 lock 2 times",
		},
		"paused": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).lost(60, 61, 1, "a", 1).acquire(2, "a", 5, 50, 2).release(2, "a", 80, 81), checking.Invalid,
			"double-holder key=a c2@10 !c3@50 c2@60; learned",
		},
		"told in time, and heard late": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).lost(49, 70, 1, "a", 1).acquire(2, "a", 5, 50, 2).release(2, "a", 80, 81), checking.Valid, "",
		},
		"both let go": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).release(1, "a", 30, 31).acquire(2, "a", 5, 29, 2).release(2, "a", 40, 41), checking.Invalid,
			"double-holder key=a c2@10 !c3@29 c2@30; released",
		},
		"other locks": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).release(1, "a", 30, 31).acquire(2, "b", 5, 29, 2).release(2, "b", 40, 41).
				acquire(4, "b", 35, 43, 3), checking.Valid, "",
		},
		"killed, and asked while it was gone": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).call(1, "write", "a", 60, 61, history.Fail, "1", "").
				acquire(2, "a", 5, 29, 2).write(2, "a", 70, 71, 72, 2, true), checking.Valid, "",
		},
		"killed, and asked to give it up": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).call(1, "release", "a", 60, 61, history.Fail, "", "").
				acquire(2, "a", 5, 29, 2).write(2, "a", 70, 71, 72, 2, true), checking.Valid, "",
		},
		"refused by the resource": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).acquire(2, "a", 5, 29, 2).write(2, "a", 30, 31, 32, 2, true).
				write(1, "a", 60, 61, 62, 1, false).write(2, "a", 70, 71, 72, 2, true), checking.Invalid, "double-holder key=a c2@10 !c3@29 c2@60; was refused",
		},
		"told of an earlier tenure with the same token": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).release(1, "a", 12, 13).acquire(2, "a", 5, 20, 2).release(2, "a", 22, 23).
				acquire(1, "a", 21, 30, 1).lost(40, 41, 1, "a", 1).acquire(2, "a", 31, 45, 3), checking.Valid, "",
		},
		"asked for when nobody held it": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).release(1, "a", 11, 12).acquire(2, "a", 13, 14, 2), checking.Unknown, "there was no contention",
		},
		"never heard of again": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).call(1, "write", "a", 11, 90, history.Info, "1", "").
				acquire(2, "a", 5, 29, 2).release(2, "a", 40, 41), checking.Valid, "",
		},
		"a late write, whose holder was gone": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).call(1, "write", "a", 11, 90, history.Info, "1", "").guarded(60, 1, "a", 1, 1, true).
				acquire(2, "a", 5, 29, 2).write(2, "a", 30, 31, 32, 2, true).release(2, "a", 40, 41), checking.Invalid,
			"double-holder key=a c2@10 c3@29 guard@31 !guard@60",
		},
		"a late write that is refused": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).call(1, "write", "a", 11, 90, history.Info, "1", "").guarded(60, 1, "a", 1, 1, false).
				acquire(2, "a", 5, 29, 2).write(2, "a", 30, 31, 32, 2, true).release(2, "a", 40, 41), checking.Valid, "",
		},
		"one client": {newLockHistory(t).acquire(1, "a", 0, 10, 1).release(1, "a", 11, 12).acquire(1, "a", 13, 14, 2), checking.Unknown, "no client got a lock that it had requested"},
		"nobody":     {newLockHistory(t), checking.Unknown, "no client ever held a lock"},
	} {
		t.Run(name, func(t *testing.T) {
			r := mutex{}.Check(t.Context(), c.h.history())
			checktest.RequireResult(t, r, c.verdict, c.detail)
			require.Equal(t, c.verdict == checking.Invalid, len(r.Ops) > 0)
		})
	}
	// Two overlapping holders are a violation, however many others held the lock in between.
	r := mutex{}.Check(t.Context(), newLockHistory(t).
		acquire(1, "a", 0, 10, 1).lost(90, 91, 1, "a", 1).
		acquire(2, "a", 11, 12, 2).release(2, "a", 20, 21).acquire(4, "a", 22, 23, 3).lost(80, 85, 4, "a", 3).
		acquire(5, "a", 30, 31, 4).release(5, "a", 40, 41).history())
	require.Contains(t, r.Why, "that happened once more")
}

// If a process gets the same token twice, each write belongs to the tenure in which it was invoked.
func TestWriteBelongsToTenureAtInvocation(t *testing.T) {
	h := newLockHistory(t).
		acquire(1, "a", 0, 10, 1).write(1, "a", 11, 12, 13, 1, true).release(1, "a", 14, 15).
		acquire(2, "a", 13, 17, 2).write(2, "a", 18, 19, 20, 2, true).release(2, "a", 21, 22).
		acquire(1, "a", 23, 24, 1).write(1, "a", 25, 26, 27, 1, true).release(1, "a", 28, 29).history()
	require.Equal(t, checking.Valid, mutex{}.Check(t.Context(), h).Verdict)
	require.Equal(t, checking.Invalid, fencing{}.Check(t.Context(), h).Verdict)
}
