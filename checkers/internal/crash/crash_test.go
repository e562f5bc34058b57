package crash

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

const nilDereference = "runtime error: invalid memory address or nil pointer dereference"

// logged returns the notes of a run in which n1 logged some panics, one each millisecond.
func logged(lines ...string) *history.Notes {
	notes := &history.Notes{Backtraces: map[int]history.Backtrace{}}
	for i, line := range lines {
		notes.Alarms = append(notes.Alarms, history.Observed[history.Alarm]{
			Index: i, At: time.Duration(i) * time.Millisecond, Node: "n1", What: history.Alarm{What: "panic", Line: line},
		})
	}
	return notes
}

func TestVariant(t *testing.T) {
	for _, tt := range []struct{ what, line, detail, frames, want string }{
		{"panic", "panic: " + nilDereference, "", "kv.Store.Get a.b c.d e.f", "nil-dereference/kv-store-get/a-b/c-d"},
		{"panic", "panic: runtime error: index out of range [5] with length 3", "", "a.b", "index-out-of-range/a-b"},
		{"panic", "panic: key orders has no revision", "", "a.b", "key-has-no/a-b"},
		{"panic", "panic: no revision for orders [recovered]", "", "a.b", "no-revision-for/a-b"},
		{"panic", "panic: 17", "", "a.b", "panic/a-b"},
		{"panic", `{"level":"panic","msg":"failed to recover lease store"}`, "", "a.b", "failed-to-recover-lease-store/a-b"},
		{"panic", "12:00 http: panic serving 10.0.0.1:80: no such lease", "", "a.b", "no-such-lease/a-b"},
		{"fatal error", "fatal error: concurrent map writes", "", "a.b", "fatal-error-concurrent-map-writes/a-b"},
		{"panic", "thread 'w' panicked at src/raft.rs:1:2:", "assertion failed: a <= b", "raft.rs", "assertion-failed-a-b/raft-rs"},
		{"fatal error", "thread 'main' (19464) has overflowed its stack", "", "", "thread-has-overflowed-its-stack"},
		{"fatal error", "thread 'worker-3' has overflowed its stack", "", "", "thread-has-overflowed-its-stack"},
		{history.AlarmException, "KeyError: 'orders'", "", "store.get", "keyerror/store-get"},
		{history.AlarmException, "java.lang.RuntimeException: x", "java.io.EOFException", "Log.read", "eofexception/log-read"},
		{"data race (a.Get and b.Put)", "WARNING: DATA RACE between", "", "", "warning-data-race/a-get-and-b-put"},
	} {
		c := Crash{Stack: history.Backtrace{Detail: tt.detail}}
		c.What = history.Alarm{What: tt.what, Line: tt.line}
		if tt.frames != "" {
			c.Stack.Frames = strings.Fields(tt.frames)
		}
		require.Equal(t, tt.want, c.Variant(), tt.line)
	}
}

func TestMasked(t *testing.T) {
	for line, want := range map[string]string{
		`panic: key "users" has no revision`:                                "panic-key-has-no-revision",
		`panic: key users has no revision`:                                  "panic-key-has-no-revision",
		`panic: key is empty`:                                               "panic-key-is-empty",
		`panic: can't find 'users' or "a \"b\" c"`:                          "panic-can-t-find-or",
		`panic: lease 91c0aa37-fade-4e02-8d11-0c5f7a9e3b44 has no timer`:    "panic-lease-has-no-timer",
		`panic: member deadbeefcafe at http://db.example:80 is behind by 7`: "panic-member-at-is-behind-by",
		`panic: write /data/wal/segment: input/output error`:                "panic-write-input-output-error",
		`panic: bad state role=leader, but term == 0`:                       "panic-bad-state-role-but-term",
		`{"msg":"no key \"users\" here","key":"x"}`:                         "no-key-here",
	} {
		require.Equal(t, want, Masked(line), line)
	}
}

func TestEchoesAreOneCrash(t *testing.T) {
	const (
		first     = `{"level":"panic","msg":"failed to open the backend","error":"gone"}`
		recovered = `{"level":"panic","msg":"execute job failed","panic":"failed to open the backend"}`
		printed   = "panic: failed to open the backend [recovered]"
		serving   = "http: panic serving 10.0.0.1:80: oh"
	)
	for _, tt := range []struct {
		lines   []string
		crashes int
	}{
		{[]string{first, recovered, printed}, 1},
		{[]string{`{"msg":"execute job failed","panic":"` + nilDereference + `"}`, "panic: " + nilDereference + " [recovered]"}, 1},
		{[]string{"unexpected fault address 0x7f", "fatal error: fault"}, 1},
		{[]string{first, "panic: " + nilDereference}, 2},
		{[]string{first, printed, first, printed}, 2},
		{[]string{serving, serving}, 2},
		{[]string{serving + " " + nilDereference, "panic: " + nilDereference}, 2},
		{[]string{"thread 'w' panicked at a.rs:1:2:", "thread 'w' panicked at b.rs:1:2:"}, 2},
		{[]string{"fatal error: concurrent map writes", "fatal error: concurrent map writes"}, 1},
	} {
		require.Len(t, All(logged(tt.lines...)), tt.crashes, tt.lines)
	}

	notes := logged(first, printed)
	notes.Backtraces[1] = history.Backtrace{Frames: []string{"db.open"}}
	c := All(notes)[0]
	require.Equal(t, "failed-to-open-the-backend/db-open", c.Variant())
	require.Equal(t, []string{"failed-to-open-the-backend", "panic-failed-to-open-the-backend-recovered"}, c.FormerVariants())

	notes.Backtraces[0] = history.Backtrace{Frames: []string{"db.reopen"}}
	require.Len(t, All(notes), 2, "the places differ")
}

func TestCause(t *testing.T) {
	const (
		serving = "http: panic serving 10.0.0.1:80: oh"
		rust    = "thread 'w' panicked at src/raft.rs:1:2:"
		fatal   = `{"level":"fatal","msg":"no revision"}`
		deep    = "thread 'main' (19464) has overflowed its stack"
		aborts  = "fatal runtime error: stack overflow, aborting"
	)
	exit := func(index int, at time.Duration, log ...string) history.Observed[history.Exit] {
		return history.Observed[history.Exit]{Index: index, Node: "n1", At: at, What: history.Exit{Log: log}}
	}
	for name, tt := range map[string]struct {
		alarms []string
		exits  []history.Observed[history.Exit]
		cause  string
	}{
		"a panic":               {[]string{"panic: oh"}, []history.Observed[history.Exit]{exit(5, exitDelay)}, "panic: oh"},
		"too long after":        {[]string{"panic: oh"}, []history.Observed[history.Exit]{exit(5, exitDelay+1)}, ""},
		"the next process":      {[]string{"panic: oh"}, []history.Observed[history.Exit]{exit(5, 1), exit(6, 2)}, ""},
		"a recovered panic":     {[]string{serving}, []history.Observed[history.Exit]{exit(5, 1, serving, "bye")}, ""},
		"the fatal one of two":  {[]string{serving, "panic: no"}, []history.Observed[history.Exit]{exit(5, time.Second)}, "panic: no"},
		"a fatal line":          {[]string{fatal}, []history.Observed[history.Exit]{exit(5, 1, fatal, "more")}, fatal},
		"a thread, and the end": {[]string{rust}, []history.Observed[history.Exit]{exit(5, 1, "note: run with `RUST_BACKTRACE=1`")}, rust},
		"a stack overflow":      {[]string{deep}, []history.Observed[history.Exit]{exit(5, 1, deep, aborts)}, deep},
		"only a thread":         {[]string{rust}, []history.Observed[history.Exit]{exit(5, 1, rust, "out of luck")}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			notes := logged(tt.alarms...)
			notes.Exits = tt.exits
			c, _ := Cause(notes, All(notes), tt.exits[len(tt.exits)-1])
			require.Equal(t, tt.cause, c.What.Line)
		})
	}
}
