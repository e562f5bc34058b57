package clock

import (
	_ "embed" // what is compiled into the standard library
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

//go:embed runtime.go.txt
var runtimeSource string

//go:embed time.go.txt
var timeSource string

// KnownGo is a version of Go that [Overlay] works with. It is older than sunder's own, because it builds the server
// releases that the installed Go cannot.
const KnownGo = "go1.26.8"

// ErrOtherGo says that the standard library differs from the one that [Overlay] was written for.
var ErrOtherGo = errors.New("clock faults are not supported with this version of Go")

// edits are the changes to Go's standard library, in files below src. Each old text must occur exactly once.
// Otherwise the library has changed since the edits were written, and their effect is unknown.
var edits = []struct{ file, old, new string }{
	{"runtime/time_nofake.go", "return nanotime1()", "return sunderMono(nanotime1())"},
	{"runtime/time.go", "return time_now()", "return sunderNow(time_now())"},
	{
		"runtime/netpoll_epoll.go", "func netpoll(delay int64) (gList, int32) {\n",
		"func netpoll(delay int64) (gList, int32) {\n\tdelay = sunderWait(delay)\n",
	},
}

// Overlay writes an overlay for "go build -overlay" to dir. Linux programs that are built with it, by the Go at goroot,
// read their clock from the page that [Env] names. Without that variable they use the machine's clock.
func Overlay(goroot, dir string) (path string, err error) {
	replace := make(map[string]string)
	put := func(file, text string) error {
		name := filepath.Join(dir, strings.ReplaceAll(file, "/", "_"))
		replace[filepath.Join(goroot, "src", filepath.FromSlash(file))] = name
		return os.WriteFile(name, []byte(text), 0o644)
	}
	for _, e := range edits {
		text, err := os.ReadFile(filepath.Join(goroot, "src", filepath.FromSlash(e.file)))
		if err != nil {
			return "", fmt.Errorf("%w: %w", ErrOtherGo, err)
		}
		if n := strings.Count(string(text), e.old); n != 1 {
			return "", fmt.Errorf("%w: %s has %q %d times", ErrOtherGo, e.file, e.old, n)
		}
		if err := put(e.file, strings.Replace(string(text), e.old, e.new, 1)); err != nil {
			return "", err
		}
	}
	if err := errors.Join(
		put("runtime/sunder_clock.go", runtimeSource), put("time/sunder_clock.go", timeSource),
	); err != nil {
		return "", err
	}
	text, err := json.Marshal(map[string]map[string]string{"Replace": replace})
	if err != nil {
		return "", err
	}
	path = filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, text, 0o644)
}
