package sunder

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness"
)

// NewDir creates a run directory in out, named after the test's start time, target, workload, nemesis and seed. It
// creates out if necessary.
func NewDir(out string, t harness.Test) (string, error) {
	a := t.About
	began := a.Started.UTC().Format("20060102T150405.000")
	name := strings.Map(func(r rune) rune {
		if strings.ContainsRune(":@,+=/%", r) {
			return '-'
		}
		return r
	}, fmt.Sprintf("%s-%s-%s-%s", began, a.Target, a.Workload, a.Nemesis))
	const most = 220 // leaves room for the seed and a suffix in the 255 bytes of a file name
	name = strings.ToValidUTF8(name[:min(len(name), most)], "")
	return MakeDir(filepath.Join(out, fmt.Sprintf("%s-%d", name, t.Seed)))
}

// runName matches the names that [NewDir] gives.
var runName = regexp.MustCompile(`^\d{8}T\d{6}\.\d{3}-[^/]*$`)

// LinkLatest points the symbolic link "latest", next to a run directory, to that directory. It ignores errors, because
// the link is only a convenience. It leaves a user's own file or link of that name alone.
func LinkLatest(dir string) {
	out, name := filepath.Split(dir)
	link := filepath.Join(out, "latest")
	if _, err := os.Lstat(link); err == nil {
		if old, _ := os.Readlink(link); !runName.MatchString(old) {
			return
		}
	}

	// Replace the link atomically. If two runs race, either may win.
	next := filepath.Join(out, "."+name)
	if os.Symlink(name, next) == nil && os.Rename(next, link) != nil {
		_ = os.Remove(next)
	}
}

// MakeDir creates a new directory and returns its path. If dir exists, it appends a number, because two runs may start
// in the same millisecond.
func MakeDir(dir string) (string, error) {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", err
	}
	for n, name := 2, dir; ; n++ {
		if err := os.Mkdir(name, 0o755); !errors.Is(err, fs.ErrExist) {
			return name, err
		}
		name = fmt.Sprintf("%s-%d", dir, n)
	}
}

// BuildInfo returns the versions of sunder, Go and the kernel, and the platform.
func BuildInfo() map[string]string {
	info := map[string]string{
		"go":     runtime.Version(),
		"os":     runtime.GOOS + "/" + runtime.GOARCH,
		"sunder": "(devel)",
		"cpus":   fmt.Sprint(runtime.NumCPU()),
	}
	var u unix.Utsname
	if unix.Uname(&u) == nil {
		info["kernel"] = unix.ByteSliceToString(u.Release[:])
	}
	if b, ok := debug.ReadBuildInfo(); ok {
		maps.Copy(info, map[string]string{"sunder": b.Main.Version})
		for _, s := range b.Settings {
			if s.Key == "vcs.revision" {
				info["revision"] = s.Value
			}
		}
	}
	return info
}
