package programs

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"debug/elf"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
)

// Self returns a static Linux build of sunder, and a digest of its content. That is the running program if it is one,
// or else the agent that came with it in a release archive. Otherwise Self builds one: from the source tree that sunder
// was built in, from the one in the current directory, or from the module proxy. A long build
// reports its progress.
func Self(ctx context.Context, arch, dir string, progress io.Writer) (program, digest string, err error) {
	if program, err = staticSelf(ctx, arch, dir, progress); err != nil {
		return "", "", fmt.Errorf("nodes in containers or on other hosts need a static sunder for linux/%s: %w", arch, err)
	}
	f, err := os.Open(program)
	if err != nil {
		return "", "", err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", "", err
	}
	return program, hex.EncodeToString(h.Sum(nil))[:12], nil
}

// runsInScratch reports whether a program runs in an empty image: it is a Linux program without a dynamic loader.
func runsInScratch(program, arch string) bool {
	f, err := elf.Open(program)
	if err != nil || runtime.GOOS != "linux" || runtime.GOARCH != arch {
		return false
	}
	defer f.Close()
	for _, p := range f.Progs {
		if p.Type == elf.PT_INTERP {
			return false
		}
	}
	return true
}

const (
	ownModule = "github.com/sunder-dev/sunder"
	command   = ownModule + "/cmd/sunder"
)

// CheckSelf returns nil if [Self] has its program without building it.
func CheckSelf(arch string) error {
	info := ownBuild()
	_, err := builtSelf(info, arch)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("a run must first build a static sunder from source, because %s. %s",
			unsuited(info, arch), selfRemedy(arch))
	}
	return err
}

func ownBuild() *debug.BuildInfo {
	info, _ := debug.ReadBuildInfo()
	return cmp.Or(info, &debug.BuildInfo{})
}

// builtSelf returns the running program if it is static, or else its agent, or else [fs.ErrNotExist].
func builtSelf(info *debug.BuildInfo, arch string) (string, error) {
	running, err := os.Executable()
	switch {
	case err != nil:
		return "", err
	case info.Path != command:
		return "", fs.ErrNotExist
	case runsInScratch(running, arch):
		return running, nil
	}
	return bundledAgent(running, info, arch)
}

func staticSelf(ctx context.Context, arch, dir string, progress io.Writer) (string, error) {
	info := ownBuild()
	if program, err := builtSelf(info, arch); !errors.Is(err, fs.ErrNotExist) {
		return program, err
	}
	pulse := newPulse(progress, "sunder")
	defer pulse.stop()
	program, err := buildSelf(pulse.watch(ctx), info, arch, dir, pulse)
	if err != nil && ctx.Err() == nil {
		return "", fmt.Errorf("%s, and could not build one: %w\n%s", unsuited(info, arch), err, selfRemedy(arch))
	}
	return program, err
}

// unsuited says why the running program cannot be the agent.
func unsuited(running *debug.BuildInfo, arch string) string {
	switch {
	case running.Path != command:
		return "this program is not the command sunder"
	case runtime.GOOS != "linux" || runtime.GOARCH != arch:
		return fmt.Sprintf("this one is for %s/%s, has no %s beside it", runtime.GOOS, runtime.GOARCH, agentFile(arch))
	}
	return "this one is linked dynamically"
}

func selfRemedy(arch string) string {
	if runtime.GOOS == "linux" && runtime.GOARCH == arch {
		return "In a clone of sunder, build it with CGO_ENABLED=0 go build ./cmd/sunder, and run that; or use a release " +
			"archive"
	}
	return "Install Go and run sunder in a clone; on macOS, you can instead run it where you unpacked its release archive"
}

// agentFile is the path of the agent for an architecture, relative to sunder in a release archive. See .ci/release.
func agentFile(arch string) string { return filepath.Join("agents", "sunder-linux-"+arch) }

// bundledAgent returns the agent beside a program, which may be a symbolic link. It refuses one of another version.
func bundledAgent(program string, running *debug.BuildInfo, arch string) (string, error) {
	program, err := filepath.EvalSymlinks(program)
	if err != nil {
		return "", err
	}
	agent := filepath.Join(filepath.Dir(program), agentFile(arch))
	info, err := buildinfo.ReadFile(agent)
	if err == nil {
		err = checkAgent(info, running, arch)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w; unpack this sunder's whole archive again, into an empty directory", agent, err)
	}
	return agent, nil
}

// checkAgent returns an error unless an agent is the running program, built statically for Linux on an architecture.
func checkAgent(agent, running *debug.BuildInfo, arch string) error {
	platform := buildSetting(agent, "GOOS") + "/" + buildSetting(agent, "GOARCH")
	revision := buildSetting(agent, "vcs.revision")
	switch {
	case agent.Path != command || platform != "linux/"+arch || buildSetting(agent, "CGO_ENABLED") != "0":
		return fmt.Errorf("it is not a static build of sunder for linux/%s", arch)
	case revision == "":
		return errors.New("it does not record its version")
	case agent.Main.Version != running.Main.Version || revision != buildSetting(running, "vcs.revision"):
		return fmt.Errorf("it is sunder %s (commit %.12s), but this is %s (commit %.12s)",
			agent.Main.Version, revision, running.Main.Version, buildSetting(running, "vcs.revision"))
	}
	return nil
}

func buildSetting(info *debug.BuildInfo, key string) string {
	for _, s := range info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}

func buildSelf(ctx context.Context, running *debug.BuildInfo, arch, dir string, progress io.Writer) (string, error) {
	if _, err := exec.LookPath("go"); err != nil {
		return "", errors.New("there is no go command on the PATH")
	}
	for _, tree := range sourceTrees(running) {
		t, err := findToolchain(ctx, tree, "")
		if err != nil {
			continue
		}
		root, err := t.run(ctx, io.Discard, "list", "-f", "{{.Module.Dir}}", command)
		if err != nil {
			continue
		}
		if running.Main.Path == ownModule {
			warnOfOtherCommit(ctx, strings.TrimSpace(string(root)), buildSetting(running, "vcs.revision"))
		}
		program := filepath.Join(dir, "sunder")
		return program, t.rebuildSelf(ctx, arch, program, progress)
	}
	if err := ctx.Err(); err != nil {
		return "", err
	}
	version := moduleVersion(running)
	if version == "" {
		return "", errors.New("its source tree is not here")
	}
	recipe := Recipe{Name: "sunder", Version: version, Module: ownModule, Package: command}
	program, err := buildProgram(ctx, recipe, arch, dir, progress)
	if err != nil {
		return "", fmt.Errorf("its source tree is not here, and a build from the module proxy failed: %w", err)
	}
	return program, nil
}

// sourceTrees returns the directories that may have sunder's source, the most likely first.
func sourceTrees(running *debug.BuildInfo) []string {
	_, file, _, _ := runtime.Caller(0) // not absolute after a build with -trimpath
	if running.Path == command && filepath.IsAbs(file) {
		return []string{filepath.Dir(file), "."}
	}
	return []string{"."}
}

// warnOfOtherCommit warns if a source tree is a clone that is not at the commit of the running program. That is no
// error, because a developer need not rebuild sunder after each commit.
func warnOfOtherCommit(ctx context.Context, tree, running string) {
	if _, err := os.Stat(filepath.Join(tree, ".git")); err != nil || running == "" {
		return
	}
	out, err := exec.CommandContext(ctx, "git", "-C", tree, "rev-parse", "HEAD").Output()
	if head := strings.TrimSpace(string(out)); err == nil && head != running {
		slog.Warn("the agent is built from another commit than this sunder; build sunder again to make them match",
			"source", tree, "agent", head, "sunder", running)
	}
}

// moduleVersion returns the version of sunder's module in a program, or "" if no module proxy can have it.
func moduleVersion(info *debug.BuildInfo) string {
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		published := m.Replace == nil && strings.HasPrefix(m.Version, "v") && !strings.Contains(m.Version, "+dirty")
		if m.Path == ownModule && published {
			return m.Version
		}
	}
	return ""
}

// rebuildSelf builds sunder from the current source tree. It starts from a copy of the previous build, because the go
// command skips the link, which takes seconds, if its output is up to date. Without a cache the build is only slower.
func (t toolchain) rebuildSelf(ctx context.Context, arch, program string, progress io.Writer) error {
	previous, err := cacheDir("self-" + arch)
	if err != nil {
		return t.build(ctx, arch, program, progress, command)
	}
	_ = replaceWithCopy(program, previous)
	if err := t.build(ctx, arch, program, progress, command); err != nil {
		return err
	}
	_ = replaceWithCopy(previous, program)
	return nil
}

// replaceWithCopy atomically replaces a program with a copy of another, unless they are equal.
func replaceWithCopy(to, from string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if old, err := os.ReadFile(to); err == nil && bytes.Equal(old, content) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(to), "copy-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }() // already gone after the rename
	_, err = f.Write(content)
	if err := errors.Join(err, f.Chmod(0o755), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), to)
}
