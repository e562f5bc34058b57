package programs

import (
	"bytes"
	"context"
	"crypto/sha256"
	"debug/elf"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
)

// Self returns a static Linux build of sunder, and a digest of its content. That is the running program if it is
// static. Otherwise Self builds one from the source tree in the current directory, or from the module proxy if sunder
// was installed from there.
func Self(ctx context.Context, arch, dir string, progress io.Writer) (program, digest string, err error) {
	program, err = os.Executable()
	if err != nil {
		return "", "", err
	}
	if info, ok := debug.ReadBuildInfo(); !ok || info.Path != command || !runsInScratch(program, arch) {
		if program, err = buildSelf(ctx, arch, dir, progress); err != nil {
			return "", "", fmt.Errorf("nodes in containers or on other hosts need a static sunder, and this one is not: %w", err)
		}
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

const command = "github.com/sunder-dev/sunder/cmd/sunder"

func buildSelf(ctx context.Context, arch, dir string, progress io.Writer) (program string, err error) {
	program = filepath.Join(dir, "sunder")
	if t, err := findToolchain(ctx, ".", ""); err == nil {
		here, err := t.run(ctx, io.Discard, "list", "-f", "{{.Module.Path}}", command)
		if err == nil && strings.HasPrefix(command, strings.TrimSpace(string(here))) {
			return program, t.rebuildSelf(ctx, arch, program, progress)
		}
	}
	if err := ctx.Err(); err != nil {
		return "", err
	}
	if info, ok := debug.ReadBuildInfo(); ok && strings.HasPrefix(info.Main.Version, "v") &&
		!strings.Contains(info.Main.Version, "+dirty") {
		return Build(ctx, Recipe{
			Name: "sunder", Version: info.Main.Version, Module: strings.TrimSuffix(command, "/cmd/sunder"), Package: command,
		}, arch, dir, progress)
	}
	return "", fmt.Errorf(
		"build it with CGO_ENABLED=0 go build %s, and run that; or run this one in sunder's source tree, where it can "+
			"build itself",
		command,
	)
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
