package target

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAlarm(t *testing.T) {
	for line, want := range map[string]string{
		"panic: runtime error: index out of range [3] with length 3":            "panic",
		"fatal error: concurrent map writes":                                    "fatal error",
		"WARNING: DATA RACE":                                                    "data race",
		"WARNING: DATA RACE between a.Get and b.Put":                            "data race (a.Get and b.Put)",
		"==4711==ERROR: AddressSanitizer: heap-use-after-free":                  "memory error",
		"WARNING: ThreadSanitizer: data race (pid=4711)":                        "data race",
		"2026/12/21 10:00:00 http: panic serving 127.0.0.1:4711: runtime error": "panic",
		"thread 'main' (4711) panicked at src/main.rs:7:5:":                     "panic",
		"thread 'tokio-runtime-worker' panicked at src/store.rs:7:5:":           "panic",
		"thread 'main' (19464) has overflowed its stack":                        "fatal error",
		`{"level":"info","msg":"no panic: all is well"}`:                        "",
		"": "",
	} {
		what, ok := ParseAlarm([]byte(line))
		require.Equal(t, want, what, line)
		require.Equal(t, want != "", ok, line)
	}
}
