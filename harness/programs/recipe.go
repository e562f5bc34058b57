// Package programs builds what nodes run, where no registry can be reached:
// servers from the Go module proxy, and sunder itself. It knows no container engine.
package programs

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/failpoint"
)

// Recipe says how a server is built from its Go module.
type Recipe struct {
	Name    string // "etcd"
	Version string // "v3.6.16"
	Module  string // "go.etcd.io/etcd/server/v3"
	Package string // of its main function
	// Replace are replacements that the module makes for itself, which do not count for those who
	// depend on it: module -> version of the same module.
	Replace map[string]string
	// Path is where the image has the program.
	Path string
	// Clock gives the program a clock that can be bent; see package clock.
	Clock bool
	// Points lists the modules of the program that get failpoints: places in the code at which a run can stop the
	// program; see package failpoint.
	Points []string
	// Edits are changes of its source, and Edition is what sets the result apart from others of the version: "bugs".
	Edits   []Edit
	Edition string
	// Licence says what one must know before giving the result to others; empty if nothing.
	Licence string
}

// Ref is the name of the image that is built by the recipe. That of an edition changes with its edits: an image that
// was built before a bug was added does not have it.
func (r Recipe) Ref() string {
	ref := "sunder/" + r.Name + ":" + r.edition("-")
	if r.Edition != "" {
		ref += "-" + r.how()
	}
	return ref
}

// how is short for everything that the recipe does to the source of the version.
func (r Recipe) how() string {
	all := fmt.Append(nil, edition, r.Clock, r.Points, r.Edits)
	if len(r.Points) > 0 {
		all = append(all, failpoint.Source()...)
	}
	sum := sha256.Sum256(all)
	return hex.EncodeToString(sum[:4])
}

// Origin says, for reports, where the program comes from and how it differs from its release.
func (r Recipe) Origin() string {
	text := "built by sunder from " + r.Module
	if r.Clock {
		text += ", with a clock that faults can bend"
	}
	if len(r.Points) > 0 {
		text += ", with failpoints"
	}
	return text
}

// Called is the version as it is named on the command line: "v3.6.16+bugs".
func (r Recipe) Called() string { return r.edition("+") }

func (r Recipe) edition(separator string) string {
	if r.Edition == "" {
		return r.Version
	}
	return r.Version + separator + r.Edition
}

// Build builds the program, static, for Linux on the given architecture, and returns its path. It
// needs Go and, for what is not in the module cache, the module proxy. What the go command says
// goes to progress. The module is a temporary one: it never touches ours.
func Build(ctx context.Context, r Recipe, arch, dir string, progress io.Writer) (program string, err error) {
	mod, err := r.goMod()
	if err != nil {
		return "", err
	}
	write := func() error {
		text, err := mod.Format()
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, "go.mod"), text, 0o644)
	}
	if err := write(); err != nil {
		return "", err
	}
	if r.changed() {
		if err := errors.Join(r.change(ctx, dir, mod), write()); err != nil {
			return "", fmt.Errorf("build %s %s: %w", r.Name, r.Called(), err)
		}
	}
	program = filepath.Join(dir, r.Name)
	err = r.compile(ctx, dir, arch, program, progress, "")
	if errors.Is(err, clock.ErrOtherGo) { // the go command fetches the one that will do
		err = r.compile(ctx, dir, arch, program, progress, clock.KnownGo)
	}
	if err != nil {
		return "", fmt.Errorf("build %s %s: %w", r.Name, r.Called(), err)
	}
	return program, nil
}

// compile builds the program in dir, by the Go that is installed or, if toolchain names another one, by that.
func (r Recipe) compile(ctx context.Context, dir, arch, program string, progress io.Writer, toolchain string) error {
	if !r.Clock {
		return goBuild(ctx, dir, arch, program, progress, toolchain, "-mod=mod", r.Package)
	}
	overlay, err := bendable(ctx, dir, toolchain)
	if err != nil {
		return err
	}
	err = goBuild(ctx, dir, arch, program, progress, toolchain, "-overlay="+overlay, "-mod=mod", r.Package)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(program)
	if err == nil && !bytes.Contains(text, []byte(clock.Env)) {
		// The source requires a newer Go than the one whose library was changed. That newer one built the program, without
		// the changes of the overlay.
		err = fmt.Errorf("%w: the one that %s %s wants", clock.ErrOtherGo, r.Name, r.Called())
	}
	return err
}

// bendable writes what the go command that builds in dir needs to give a program a clock that can be bent.
func bendable(ctx context.Context, dir, toolchain string) (overlay string, err error) {
	cmd := exec.CommandContext(ctx, "go", "env", "GOROOT")
	cmd.Dir = dir // whose go.mod may ask for a newer Go than the one that is installed
	cmd.Env = goEnv(toolchain)
	var said bytes.Buffer
	cmd.Stderr = &said
	root, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("where is Go: %w\n%s%s", err, tail(said.String()), advice(said.String()))
	}
	return clock.Overlay(strings.TrimSpace(string(root)), dir)
}

// goEnv is the environment of go commands. If toolchain is not empty, they are of that version of Go.
func goEnv(toolchain string) []string {
	env := append(os.Environ(), "GOWORK=off")
	if toolchain != "" {
		env = append(env, "GOTOOLCHAIN="+toolchain)
	}
	return env
}

// Check says whether the version can be one of the module.
func (r Recipe) Check() error {
	err := module.Check(r.Module, r.Version)
	if err == nil && semver.Canonical(r.Version) != r.Version {
		err = errors.New("it is not of the form v1.2.3")
	}
	if err != nil {
		return fmt.Errorf("%s has no version %q: %w", r.Name, r.Version, err)
	}
	return nil
}

// goMod writes a module that has nothing but the server as its tool.
func (r Recipe) goMod() (*modfile.File, error) {
	if err := r.Check(); err != nil {
		return nil, err
	}
	f := &modfile.File{Syntax: &modfile.FileSyntax{}}
	err := errors.Join(
		f.AddModuleStmt("sunder.invalid/"+r.Name),
		f.AddGoStmt("1.24"), // the server's own may raise it
		f.AddRequire(r.Module, r.Version),
	)
	for path, version := range r.Replace {
		err = errors.Join(err, f.AddReplace(path, "", path, version))
	}
	return f, err
}

// errNoGo says what to do where there is no Go.
var errNoGo = errors.New("the go command is needed to build it, and is not there: install Go from https://go.dev/dl")

// goBuild runs go build in dir. Flags come before the package. A toolchain that is named is taken in place of the one
// that is installed.
func goBuild(ctx context.Context, dir, arch, out string, progress io.Writer, toolchain string, args ...string) error {
	if _, err := exec.LookPath("go"); err != nil {
		return errNoGo
	}
	cmd := exec.CommandContext(ctx, "go", append([]string{"build", "-v", "-trimpath", "-ldflags=-s -w", "-o",
		out}, args...)...)
	cmd.Dir = dir
	cmd.Env = append(goEnv(toolchain), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+arch, "GOFLAGS=-buildvcs=false")
	var said bytes.Buffer
	cmd.Stderr = io.MultiWriter(&said, progress)
	if err := cmd.Run(); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return fmt.Errorf("go build: %w\n%s%s", err, tail(said.String()), advice(said.String()))
	}
	return nil
}

// advice says what helps against what goes wrong most often; docs/containers.md says more.
func advice(said string) string {
	for what, helps := range map[string]string{
		"no space left on device": "the module cache and the build cache need some gigabytes: make room where 'go env " +
			"GOMODCACHE GOCACHE TMPDIR' says, or set them to where there is some",
		"signal: killed": "the compiler was killed, most likely for want of memory: Consul needs about 4 GB; " +
			"GOFLAGS=-p=1 takes less",
		"toolchain not available": "the server wants another Go than the one that is here: install that one, or let Go " +
			"fetch it (GOTOOLCHAIN=auto)",
		"unknown revision": "the module proxy does not have this version: see the server's releases for those " +
			"that there are",
		"404 Not Found": "the module proxy does not have this version: see the server's releases for those " +
			"that there are",
		"dial tcp": "the module proxy cannot be reached: 'go env GOPROXY' says which is asked",
	} {
		if strings.Contains(said, what) {
			return "\n" + helps
		}
	}
	return ""
}

// tail returns the last lines of what a command said, but for the names of packages that it had compiled.
func tail(said string) string {
	lines := slices.DeleteFunc(strings.Split(strings.TrimSpace(said), "\n"), func(line string) bool {
		return !strings.ContainsAny(line, " :#")
	})
	return strings.Join(lines[max(0, len(lines)-10):], "\n")
}
