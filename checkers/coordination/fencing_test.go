package coordination

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestFencing(t *testing.T) {
	paused := func(accepted bool) *lockHistory {
		l := newLockHistory(t).acquire(1, "a", 0, 10, 1).write(1, "a", 11, 12, 13, 1, true).
			acquire(2, "a", 5, 50, 2).write(2, "a", 51, 52, 53, 2, true).release(2, "a", 80, 81)
		l.write(1, "a", 20, 60, 61, 1, accepted)
		return l
	}
	for name, c := range map[string]struct {
		h       *lockHistory
		verdict checking.Verdict
		detail  string
	}{
		"a stale write is refused": {
			paused(false), checking.Valid, "clients held 1 lock 2 times, each time with a higher token; the resource accepted 2 " +
				"writes, none with an outdated token; it refused 1 write of former holders",
		},
		"a stale write is accepted": {
			paused(true), checking.Invalid, "stale-token key=a c2@10 c3@50 guard@52 !guard@60",
		},
		"a client believes for long": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).write(1, "a", 11, 12, 13, 1, true).lost(90, 91, 1, "a", 1).
				acquire(2, "a", 5, 50, 2).release(2, "a", 80, 81), checking.Valid,
			"once a client still believed that it held a lock that another client had acquired (for up to 0.040 s); the resource refused 0 writes",
		},
		"nothing had to be refused": {
			newLockHistory(t).acquire(1, "a", 0, 10, 1).write(1, "a", 11, 12, 13, 1, true).release(1, "a", 14, 15).
				acquire(2, "a", 5, 50, 2), checking.Valid, "no former holder wrote",
		},
		"a token twice": {
			newLockHistory(t).acquire(1, "a", 0, 10, 7).release(1, "a", 11, 12).acquire(2, "a", 5, 50, 7), checking.Invalid,
			"duplicate-token key=a c2@10 c2@11 !c3@50",
		},
		"a token of another lock": {
			newLockHistory(t).acquire(1, "a", 0, 10, 7).write(1, "a", 11, 12, 13, 7, true).release(1, "a", 14, 15).acquire(2, "b", 5, 50, 7).
				acquire(4, "a", 13, 61, 8), checking.Valid, "",
		},
		"a lower token": {
			newLockHistory(t).acquire(1, "a", 0, 10, 7).release(1, "a", 11, 12).acquire(2, "a", 13, 50, 6), checking.Invalid,
			"lower-token key=a c2@10 c2@11 !c3@50",
		},
		"a lower token of one that asked before": {
			newLockHistory(t).acquire(1, "a", 0, 10, 7).write(1, "a", 11, 12, 13, 7, true).release(1, "a", 14, 15).acquire(2, "a", 9, 50, 6), checking.Valid, "",
		},
		"nothing written": {
			newLockHistory(t).acquire(1, "a", 0, 10, 7).release(1, "a", 14, 15).acquire(2, "a", 9, 50, 8), checking.Unknown, "no token was checked",
		},
		"nobody": {newLockHistory(t).call(1, "acquire", "a", 0, 1, history.Fail, "", ""), checking.Unknown, "no client ever held a lock"},
	} {
		t.Run(name, func(t *testing.T) {
			r := fencing{}.Check(t.Context(), c.h.history())
			checktest.RequireResult(t, r, c.verdict, c.detail)
			require.Equal(t, c.verdict == checking.Invalid, len(r.Ops) > 0)
		})
	}
}
