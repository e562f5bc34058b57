package traceback

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const goReport = `panic: runtime error: invalid memory address or nil pointer dereference [recovered]
	panic: execute job failed
[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x6a3c2d]

goroutine 77 [running]:
go.uber.org/zap.(*Logger).Panic(0xc0000?, {0x10?, 0x12?}, {0xc000, 0x2, 0x2})
	go.uber.org/zap@v1.27.0/logger.go:285 +0x51
example.com/db/v3/schedule.(*fifo).executeJob.func1()
	example.com/db/v3/schedule/schedule.go:202 +0x24c
panic({0x10d, 0x1a0?})
	runtime/panic.go:785 +0x132
sync.(*Mutex).Lock(...)
	sync/mutex.go:83
example.com/raft/v3.(*DefaultLogger).Panicf(0x0?, {0x1, 0x2})
	example.com/raft/v3/logger.go:128 +0x5b
example.com/raft/v3.(*raftLog).commitTo(0xc000, 0xd6)
	example.com/raft/v3/log.go:324 +0xf3
{"level":"info","msg":"another goroutine logs (at once)"}
example.com/db/v3/index.(*Tree[...]).get[...](0xc000)
	example.com/db/v3/index/tree.go:10 +0x1
example.com/db/v3/index.(*Tree[...]).get(0xc000)
	example.com/db/v3/index/tree.go:12 +0x1
main.serve.func2.1()
	main.go:7 +0x1
created by main.serve in goroutine 1
	main.go:5 +0x1

goroutine 1 [select]:
main.main()
	main.go:3 +0x1`

const rustReport = `thread 'main' (4711) panicked at src/log/mod.rs:12:5:
called ` + "`Option::unwrap()` on a `None` value" + `
stack backtrace:
   0: __rustc::rust_begin_unwind
             at /rustc/5980/library/std/src/panicking.rs:689:5
   1: <<std::sys::backtrace::Lock>::print::Frames as core::fmt::Debug>::fmt
   2: <usize as core::slice::index::SliceIndex<[T]>>::index
   3:     0x55d0c4a1b2c3 - db::log::Log::get::h0123456789abcdef
   4: db::serve::{{closure}}
   5: core::ops::function::FnOnce::call_once`

const pythonReport = `Traceback (most recent call last):
  File "/srv/db/main.py", line 30, in <module>
    serve()
  File "/usr/lib/python3/dist-packages/lib/__init__.py", line 9, in call
    return f()
  File "/srv/db/store.py", line 12, in get
    return json.loads(text)
           ^^^^^^^^^^^^^^^^
  File "/usr/lib/python3.11/json/__init__.py", line 346, in loads
    return _default_decoder.decode(s)
json.decoder.JSONDecodeError: Expecting value: line 1 column 1 (char 0)`

const javaReport = `Exception in thread "main" java.lang.RuntimeException: cannot apply
	at com.example.Server.run(Server.java:10)
Caused by: java.lang.NullPointerException: no key
	at java.base/java.util.Objects.requireNonNull(Objects.java:233)
	at app//com.example.Store$1.lambda$get$0(Store.java:40)
	at com.example.Store.<init>(Store.java:12)
	... 1 more`

func TestParse(t *testing.T) {
	for name, tt := range map[string]struct {
		report string
		want   Stack
	}{
		"Go": {goReport, Stack{
			"[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x6a3c2d]",
			[]string{"raft.raftLog.commitTo", "index.Tree.get", "main.serve"},
		}},
		"zap": {
			`{"level":"panic","stacktrace":"db/schedule.run.func1\n\ta.go:1\nruntime.gopanic\n\tp.go:2\ndb/kv.(*Store).Get\n\tb.go:3"}`,
			Stack{Frames: []string{"kv.Store.Get"}},
		},
		"Rust":                    {rustReport, Stack{"called `Option::unwrap()` on a `None` value", []string{"db::log::Log::get", "db::serve"}}},
		"Rust without backtraces": {"thread 'w' panicked at src/log/mod.rs:1:2:\nno log\nnote: run with", Stack{"no log", []string{"log/mod.rs"}}},
		"a crate":                 {"thread 'w' panicked at crates/raft/src/lib.rs:1:2:\nno log", Stack{"no log", []string{"raft/lib.rs"}}},
		"a log of data":           {"panic: oh\ngoroutine 1 [running]:\nmain.(*TransactionLogger).Append()", Stack{Frames: []string{"main.TransactionLogger.Append"}}},
		"Rust before 1.73":        {"thread 'w' panicked at 'no log', src/raft.rs:1:2", Stack{"no log", []string{"raft.rs"}}},
		"Python":                  {pythonReport, Stack{Frames: []string{"store.get", "lib/__init__.call", "main.<module>"}}},
		"Java":                    {javaReport, Stack{"java.lang.NullPointerException: no key", []string{"Store.lambda$get", "Store.<init>"}}},
		"no stack":                {"panic: oh\nexit status 2", Stack{}},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, tt.want, Parse(strings.Split(tt.report, "\n")))
		})
	}
}

func read(r *Reader, output string) (complete bool) {
	for line := range strings.SplitSeq(output, "\n") {
		if r.Add([]byte(line)) {
			return true
		}
	}
	return false
}

func TestAnAnnouncedReportEndsWithItsGoroutine(t *testing.T) {
	first, rest, _ := strings.Cut(goReport, "\n")
	var r Reader
	r.Begin([]byte(first))
	require.True(t, read(&r, rest))
	require.Equal(t, Parse(strings.Split(goReport, "\n")), r.End())
	require.Zero(t, r.End())

	r.Begin([]byte("corruption"))
	require.True(t, read(&r, strings.Repeat("an ordinary line\n", maxStrayLines+1)))
	require.Zero(t, r.End())
}

func TestExceptions(t *testing.T) {
	const (
		other   = "Traceback (most recent call last):\n  File \"a.py\", line 1, in f\nKeyError: 1"
		decoder = "json.decoder.JSONDecodeError: Expecting"
		gap     = "AssertionError: the log has a gap"
	)
	printed := func(kind string) string { // by Python 3.11, for "testdata/store.py KIND"
		text, err := os.ReadFile(filepath.Join("testdata", kind+".txt"))
		require.NoError(t, err)
		return string(text)
	}
	deep := strings.Replace(pythonReport, "    serve()\n", strings.Repeat("  File \"a.py\", line 1, in f\n", 2*maxLines), 1)
	for name, tt := range map[string]struct{ output, exception, detail, top string }{
		"Python":              {"started\n" + pythonReport + "\n", decoder, "", "store.get"},
		"Windows":             {strings.ReplaceAll(pythonReport, "\n", "\r\n"), decoder, "", "store.get"},
		"an earlier one":      {other + "\n" + pythonReport, decoder, "", "store.get"},
		"chained":             {other + "\n\nDuring handling of the above exception:\n\n" + pythonReport, decoder, "KeyError: 1", "a.f"},
		"in a destructor":     {pythonReport + "\nException ignored in: <function f>\n" + other, decoder, "", "store.get"},
		"recursion":           {deep, decoder, "", "store.get"},
		"Java":                {javaReport + "\nshutting down", "java.lang.RuntimeException: cannot apply", "java.lang.NullPointerException: no key", "Store.lambda$get"},
		"a Java thread":       {output: strings.Replace(javaReport, "main", "worker", 1) + "\nserving"},
		"it went on":          {output: other + "\nserving"},
		"it went on for long": {output: pythonReport + strings.Repeat("\nserving", maxStrayLines+1)},
		"a logged group":      {output: strings.Replace(printed("group"), "<module>", "serve", 1) + "serving"},
		"several lines":       {printed("lines"), gap, "", "store.check"},
		"a note":              {printed("note"), gap, "", "store.check"},
		"a task group":        {printed("group") + "shutting down", gap, "", "store.check"},
		"nested groups":       {printed("nested"), gap, "", "store.check"},
		"a chain in a group":  {printed("chain"), "RuntimeError: cannot apply", gap, "store.check"},
		"a group of values":   {printed("plain"), "ExceptionGroup: two", "", "store.<module>"},
		"after a group":       {printed("after"), "RuntimeError: stop", "", ""},
		"a second group":      {printed("plain") + printed("group"), gap, "", "store.check"},
		"a plain log":         {output: "KeyError: 1"},
	} {
		t.Run(name, func(t *testing.T) {
			var e Exceptions
			for line := range strings.SplitSeq(tt.output, "\n") {
				e.Add([]byte(line))
			}
			exception, stack := e.Last()
			if tt.exception == "" {
				require.Empty(t, exception)
				return
			}
			require.Contains(t, exception, tt.exception)
			require.Equal(t, tt.detail, stack.Detail)
			require.Equal(t, tt.top, append(stack.Frames, "")[0])
		})
	}
}

// The observer dates an exception by its last part, so a later line must not make it look recent.
func TestLaterLinesAreNoPartOfAnException(t *testing.T) {
	var e Exceptions
	for line := range strings.SplitSeq(pythonReport, "\n") {
		require.True(t, e.Add([]byte(line)))
	}
	for _, line := range []string{"serving", "", "  on port 80"} {
		require.False(t, e.Add([]byte(line)), line)
	}
}

func FuzzParse(f *testing.F) {
	for _, report := range []string{goReport, rustReport, pythonReport, javaReport} {
		f.Add(report)
	}
	f.Fuzz(func(t *testing.T, report string) {
		lines := strings.Split(report, "\n")
		require.LessOrEqual(t, len(Parse(lines).Frames), maxFrames)

		var e Exceptions
		for _, line := range lines {
			e.Add([]byte(line))
			_, stack := e.Last()
			require.LessOrEqual(t, len(stack.Frames), maxFrames)
		}
	})
}
