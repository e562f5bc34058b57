package stacks

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

const goDump = `SIGQUIT: quit

goroutine 2 gp=0xc0 m=nil [force gc (idle)]:
runtime.gopark(0x0?)
	/go/runtime/proc.go:460 +0xce fp=0xc0

goroutine 5 [select, 2 minutes]:
main.loop({0x1, 0x2})
	/my store/main.go:7 +0x1d
created by main.(*store).start in goroutine 1
	/my store/main.go:3 +0x1d

goroutine 6 [select labels:{"a": "b", "c": "d"}]:
a log line (of another thread)
main.loop(...)
	/my store/main.go:7

goroutine 7 [semacquire]:
sync.(*Mutex).Lock(...)
	/go/sync/mutex.go:46
main.(*store[...]).put(0xc0)
	main.go:9 +0x1d
goroutine 8 [chan send, locked to thread]:
main.notify()
	main.go:11 +0x1d
main.cut(`

const javaDump = `"sync" #12 prio=5 waiting for monitor entry
   java.lang.Thread.State: BLOCKED (on object monitor)
	at org.Store.flush(Store.java:4)
	- waiting to lock <0x07> (a java.lang.Object)

Found one Java-level deadlock:
	at org.Store.flush(Store.java:4)
`

func TestParse(t *testing.T) {
	stack := func(count int, state string, blocked bool, function, at string) history.Stack {
		return history.Stack{Count: count, State: state, Blocked: blocked, Frames: []history.Frame{{Func: function, At: at}}}
	}
	for dump, want := range map[string][]history.Stack{
		goDump: {
			stack(1, "semacquire", true, "main.(*store[...]).put", "main.go:9"),
			stack(1, "chan send", true, "main.notify", "main.go:11"),
			stack(2, "select", false, "main.loop", "/my store/main.go:7"),
		},
		javaDump:                     {stack(1, "BLOCKED (on object monitor)", true, "org.Store.flush", "Store.java:4")},
		"#0 0x7f in futex_wait ()\n": nil,
	} {
		require.Equal(t, want, Parse([]byte(dump)))
	}
}

func TestALongDumpKeepsItsBlockedStacks(t *testing.T) {
	var dump []byte
	for i := range maxStacks {
		dump = fmt.Appendf(dump, "goroutine 1 [select]:\nmain.f()\n\tmain.go:%d\n", i)
	}
	all := Parse(append(dump, goDump...))
	require.Len(t, all, maxStacks)
	require.True(t, all[0].Blocked)
}

func TestALongDumpKeepsTheStacksOfUnansweredCalls(t *testing.T) {
	var dump []byte
	for i := range maxStacks {
		dump = fmt.Appendf(dump, "goroutine 1 [select]:\nmain.f()\n\tmain.go:%d\n", i)
	}
	dump = append(dump, "goroutine 2 [chan receive]:\n"...)
	for range maxFrames {
		dump = append(dump, "main.wait()\n\tmain.go:1\n"...)
	}
	dump = append(dump, "main.serveCompact()\n\tmain.go:2\n"...)

	all := Parse(dump, "servePut", "serveCompact")
	require.Equal(t, "main.wait", all[0].Frames[0].Func)
	require.True(t, all[0].Unanswered)
	require.False(t, all[1].Unanswered)
}

func TestLabelsAreNoPartOfTheState(t *testing.T) {
	for _, header := range []string{
		`goroutine 6 [chan send] {job: apply}:`,
		`goroutine 6 [chan send, 2 minutes] {job: apply, peer: "[::1]:2380"}:`,
		`goroutine 6 [chan send labels:{"peer": "[::1]:2380"}]:`,
	} {
		found := Parse([]byte(header + "\nmain.notify()\n\tmain.go:11 +0x1d\n"))
		require.Len(t, found, 1, header)
		require.Equal(t, "chan send", found[0].State, header)
	}
}
