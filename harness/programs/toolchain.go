package programs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var errNoGo = errors.New("the build needs the go command; install Go from https://go.dev/dl")

// toolchain is a go command and the environment in which it builds one module.
type toolchain struct {
	program string
	dir     string // of the module
	env     []string
	system  string // GOOS, or "" for Linux
	race    bool   // programs get the race detector
	cgo     bool
	tags    []string // at first, those of the user's GOFLAGS

	linkFlags, cppFlags string // the user's -ldflags and CGO_CPPFLAGS

	variables map[string]string // see [Recipe].Variables

	root, moduleCache string // GOROOT and GOMODCACHE
}

// findToolchain returns the toolchain that the go command on PATH selects for the module in dir. A version that is not
// empty overrides GOTOOLCHAIN. The go command downloads the toolchain if it is not installed.
func findToolchain(ctx context.Context, dir, version string) (toolchain, error) {
	program, err := exec.LookPath("go")
	if err != nil {
		return toolchain{}, errNoGo
	}
	t := toolchain{program: program, dir: dir, env: append(os.Environ(), "GOWORK=off")}
	if version != "" {
		t = t.with("GOTOOLCHAIN=" + version)
	}
	// Only the go command knows the effective GOFLAGS: they may have been set by "go env -w".
	out, err := t.run(ctx, io.Discard, "env", "-json", "GOROOT", "GOMODCACHE", "GOFLAGS", "CGO_CPPFLAGS")
	if err != nil {
		return toolchain{}, err
	}
	var settings struct {
		GOROOT, GOMODCACHE, GOFLAGS string
		CPPFlags                    string `json:"CGO_CPPFLAGS"`
	}
	if err := json.Unmarshal(out, &settings); err != nil {
		return toolchain{}, fmt.Errorf("go env: %w", err)
	}
	t.root, t.moduleCache = settings.GOROOT, settings.GOMODCACHE
	t.cppFlags = settings.CPPFlags
	// A flag on the command line replaces the one in GOFLAGS, so sunder's must repeat the user's values.
	t.tags = strings.FieldsFunc(flagValue(settings.GOFLAGS, "tags"), func(r rune) bool { return r == ',' || r == ' ' })
	t.linkFlags = flagValue(settings.GOFLAGS, "ldflags")
	return t.with("GOFLAGS=" + buildFlags(settings.GOFLAGS)), nil
}

// with returns the toolchain with more environment variables, which override earlier ones.
func (t toolchain) with(env ...string) toolchain {
	t.env = slices.Concat(t.env, env)
	return t
}

// forNodes returns the toolchain set up for static programs.
func (t toolchain) forNodes(arch string) toolchain {
	cgo := "CGO_ENABLED=0"
	if t.race || t.cgo {
		cgo = "CGO_ENABLED=1"
	}
	return t.with(cgo, "GOOS="+cmp.Or(t.system, "linux"), "GOARCH="+arch)
}

// conflictingFlags are dropped from the user's GOFLAGS.
var conflictingFlags = []string{
	"mod", "modfile", "overlay", // they describe the user's own module
	"race", "msan", "asan", "buildmode", "linkshared", // the program would need cgo or shared libraries
	"n", "json", // nothing would be built, or errors would not be printed as text
	"buildvcs", // sunder turns it off
}

// goFlag matches one word of GOFLAGS. The go command allows quotes around a whole word, and no escapes.
var goFlag = regexp.MustCompile(`'[^']*'|"[^"]*"|\S+`)

// splitFlag returns the name and the value of such a word.
func splitFlag(word string) (name, value string) {
	if strings.ContainsAny(word[:1], `'"`) {
		word = strings.Trim(word, word[:1])
	}
	name, value, _ = strings.Cut(word, "=")
	return strings.TrimLeft(name, "-"), value
}

// flagValue returns the last value of a flag in GOFLAGS.
func flagValue(goFlags, flag string) (last string) {
	for _, word := range goFlag.FindAllString(goFlags, -1) {
		if name, value := splitFlag(word); name == flag {
			last = value
		}
	}
	return last
}

// buildFlags returns the GOFLAGS of a build, given the user's. The result is never empty, because the go command would
// then fall back to the value set by "go env -w".
func buildFlags(users string) string {
	kept := slices.DeleteFunc(goFlag.FindAllString(users, -1), func(word string) bool {
		name, _ := splitFlag(word)
		return slices.Contains(conflictingFlags, name)
	})
	return strings.Join(append(kept, "-buildvcs=false"), " ")
}

// allowingOverlays returns the toolchain in a form whose standard library can be overlaid. The go command refuses
// overlays of paths in the module cache, which is where it keeps downloaded toolchains. Such a toolchain is therefore
// run through a symbolic link in the module's directory. Unlike a copy, the link costs nothing, and builds share no
// state that an interrupted one could damage.
func (t toolchain) allowingOverlays() (toolchain, error) {
	if rel, err := filepath.Rel(t.moduleCache, t.root); err != nil || !filepath.IsLocal(rel) {
		return t, nil //nolint:nilerr // paths without a common root do not contain each other
	}
	dir, err := os.MkdirTemp(t.dir, "toolchain-*")
	if err != nil {
		return toolchain{}, err
	}
	link, err := filepath.Abs(filepath.Join(dir, "go"))
	if err != nil {
		return toolchain{}, err
	}
	if err := os.Symlink(t.root, link); err != nil {
		return toolchain{}, err
	}
	t.root, t.program = link, filepath.Join(link, "bin", "go")
	return t.with("GOROOT="+link, "GOTOOLCHAIN=local"), nil
}

// selection returns the flags that select the files of packages.
func (t toolchain) selection() (flags []string) {
	tags := t.tags
	if t.race {
		flags = append(flags, "-race")
	}
	if t.race || t.cgo { // the program must still run in an empty image, so it cannot use the C library to look up names
		tags = append(slices.Clip(tags), "netgo", "osusergo")
	}
	if len(tags) > 0 {
		flags = append(flags, "-tags="+strings.Join(tags, ","))
	}
	return flags
}

// build runs go build. Flags in args come before the package.
func (t toolchain) build(ctx context.Context, arch, out string, progress io.Writer, args ...string) error {
	link := "-s -w"
	if t.race || t.cgo {
		link += " -linkmode=external -extldflags=-static"
	}
	for _, name := range slices.Sorted(maps.Keys(t.variables)) {
		link += fmt.Sprintf(" -X '%s=%s'", name, t.variables[name])
	}
	flags := []string{"build", "-v", "-trimpath", "-o", out, "-ldflags=" + link}
	if t.linkFlags != "" { // they may begin with a pattern of packages; the last flag that matches counts
		flags = append(flags, "-ldflags="+t.linkFlags+" "+link)
	}
	args = slices.Concat(flags, t.selection(), args)
	_, err := t.forNodes(arch).run(ctx, progress, args...)
	return err
}

// run runs a go command and returns its standard output, even if it fails. Its standard error is copied to progress.
func (t toolchain) run(ctx context.Context, progress io.Writer, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, t.program, args...)
	cmd.Dir, cmd.Env = t.dir, t.env
	var stderr bytes.Buffer
	cmd.Stderr = io.MultiWriter(&stderr, progress)
	out, err := cmd.Output()
	switch {
	case err == nil:
		return out, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	return out, fmt.Errorf("go %s: %w\n%s%s", args[0], err, tail(stderr.String()), advice(stderr.String()))
}

// advice returns the remedy for a common build error, or "".
func advice(text string) string {
	for what, helps := range map[string]string{
		"no space left on device": "the module cache and the build cache need several gigabytes: make room where 'go env " +
			"GOMODCACHE GOCACHE TMPDIR' says, or set them to a larger disk",
		"signal: killed": "the compiler was killed, most likely for lack of memory: Consul needs about 4 GB; " +
			"GOFLAGS=-p=1 takes less",
		"toolchain not available": "the build needs another version of Go, and the module proxy does not have it: " +
			"install that version",
		"unknown revision": "the module proxy does not have this version: see the server's list of " +
			"releases",
		"404 Not Found": "the module proxy does not have this version: see the server's list of " +
			"releases",
		"GOPROXY=off": "a module is not in the module cache, and GOPROXY=off forbids downloading it: allow a proxy " +
			"for the first build",
		"cannot find -l": "sunder copies only the libraries inside the program's own modules, and links statically: " +
			"give others as .a files, by an absolute path",
		"dial tcp": "the module proxy cannot be reached: 'go env GOPROXY' shows its address",
	} {
		if strings.Contains(text, what) {
			return "\n" + helps
		}
	}
	return ""
}

// tail returns the last lines of the go command's output, without the names of compiled packages.
func tail(text string) string {
	lines := slices.DeleteFunc(strings.Split(strings.TrimSpace(text), "\n"), func(line string) bool {
		return !strings.ContainsAny(line, " :#")
	})
	return strings.Join(lines[max(0, len(lines)-15):], "\n") // the compiler prints a heading and up to eleven lines
}
