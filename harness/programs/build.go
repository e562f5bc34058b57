package programs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"go/version"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/sunder-dev/sunder/harness/clock"
)

// buildProgram builds a static Linux program for the given architecture, and returns its path. It needs Go and, for
// modules that are not cached, the module proxy. If the installed Go cannot build the program, the go command downloads
// another, unless GOTOOLCHAIN is "local". Its output goes to progress. The build uses a temporary module in dir.
func buildProgram(ctx context.Context, r Recipe, arch, dir string, progress io.Writer) (program string, err error) {
	program, notes, err := r.buildIn(ctx, arch, dir, progress)
	fmt.Fprint(progress, notes)
	return program, err
}

// buildIn is [buildProgram]. It also returns lines that say what the user should know about the program.
func (r Recipe) buildIn(ctx context.Context, arch, dir string, progress io.Writer) (program, notes string, err error) {
	if err := r.Check(); err != nil {
		return "", "", err
	}
	b := &build{Recipe: r, arch: arch, progress: progress, program: filepath.Join(dir, r.Name)}
	if err := b.run(ctx, dir); err != nil {
		return "", "", fmt.Errorf("build %s %s: %w", r.Name, r.Called(), err)
	}
	return b.program, b.notes, nil
}

// A build turns a recipe into a program.
type build struct {
	Recipe
	arch, program string
	progress      io.Writer
	tree          *snapshot // nil for a release
	goChoice      *goChoice
	notes         string

	needsLegacyHTTP2 bool // it has failed to compile without [legacyHTTP2]

	// The other fields belong to one attempt.
	dir      string // of the temporary module
	mod      *modfile.File
	listed   []listedPackage
	packages []sourcePackage
}

// note adds a line for the user.
func (b *build) note(format string, args ...any) { b.notes += fmt.Sprintf(format+"\n", args...) }

// run makes attempts in directories below parent until one succeeds, or no other is worth trying.
func (b *build) run(ctx context.Context, parent string) (err error) {
	if b.goChoice, err = newGoChoice(ctx); err != nil {
		return err
	}
	if b.Checkout != nil {
		if b.Recipe, b.tree, err = b.resolved(); err != nil {
			return err
		}
		b.goChoice.chosen = b.tree.Go
	}
	if err := errors.Join(b.goChoice.require(oldestGo), b.checkRace(ctx, b.arch)); err != nil {
		return err
	}
	for {
		if b.dir, err = os.MkdirTemp(parent, "module-"); err != nil {
			return err
		}
		earlierNotes := b.notes
		failure := b.attempt(ctx)
		if failure == nil || ctx.Err() != nil {
			return failure
		}
		b.notes = earlierNotes
		if err := b.prepareRetry(failure); err != nil {
			return err
		}
	}
}

// legacyHTTP2 is the build tag with which x/net/http2 keeps its own implementation, as before Go 1.27. Without it, some
// versions of that package do not compile.
const legacyHTTP2 = "http2legacy"

// A compileError is a failure of "go build", after the go command has found all packages.
type compileError struct{ error }

func (e compileError) Unwrap() error { return e.error }

// prepareRetry changes what may have caused a failure. If there is nothing to change, it returns the error to report.
// Each change can be made only finitely often: the needed version of Go only rises, and limits are only removed.
func (b *build) prepareRetry(failure error) error {
	c := b.goChoice
	if needed := neededGo(failure); version.Compare(needed, c.chosen) > 0 {
		return c.require(needed)
	}
	compiling := errors.As(failure, new(compileError))
	if compiling && b.dropLimitNamedIn(failure) {
		return nil
	}
	if compiling && !b.needsLegacyHTTP2 && strings.Contains(failure.Error(), "undefined: http2.") {
		b.needsLegacyHTTP2 = true
		b.note("%s is built with the tag %s, because its version of x/net needs that", b.Name, legacyHTTP2)
		return nil
	}

	// A release is known to compile, so the Go must be at fault. A working tree more likely has a mistake.
	releaseFailed := compiling && b.tree == nil && advice(failure.Error()) == ""
	if (releaseFailed || errors.Is(failure, clock.ErrOtherGo)) && c.canFallBack() {
		failed := c.chosen
		if err := c.fallBack(); err != nil {
			return errors.Join(failure, err)
		}
		b.note("%s cannot build %s %s as sunder needs it", failed, b.Name, b.Called())
		return nil
	}
	if compiling && b.tree != nil && len(b.tree.LeftOutCgo) > 0 {
		return errors.Join(failure, errors.New(cgoAdvice(b.tree.LeftOutCgo)))
	}
	return failure
}

// attempt builds the program once, in b.dir.
func (b *build) attempt(ctx context.Context) (err error) {
	if b.tree != nil {
		b.mod, err = b.tree.unpack(b.dir)
	} else {
		b.mod, err = b.goMod()
	}
	if err != nil {
		return err
	}
	if err := errors.Join(b.goChoice.require("go"+b.mod.Go.Version), b.writeGoMod()); err != nil {
		return err
	}
	t, err := b.toolchain(ctx)
	if err != nil {
		return err
	}
	if b.listed, err = t.listPackages(ctx, b.arch, b.progress, "-mod=mod", b.Package); err != nil {
		return err
	}
	b.packages = sourcePackages(b.listed)
	b.goChoice.learn(b.listed)
	if b.changed() {
		if err := errors.Join(b.change(), b.writeGoMod()); err != nil {
			return err
		}
	}

	if c := b.goChoice; c.chosen != c.installed {
		b.note("%s is built with %s, instead of %s", b.Name, c.chosen, c.installed)
	}
	if b.tree != nil && len(b.tree.LeftOutCgo) > 0 && !b.Race {
		b.note("warning: %s", cgoAdvice(b.tree.LeftOutCgo))
	}
	return b.compile(ctx, t)
}

func (b *build) writeGoMod() error {
	text, err := b.mod.Format()
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(b.dir, "go.mod"), text, 0o644)
}

// mainPackage returns the package that is built, which "go list" names last.
func (b *build) mainPackage() sourcePackage { return b.packages[len(b.packages)-1] }

// toolchain returns the chosen Go, set up for the recipe.
func (b *build) toolchain(ctx context.Context) (toolchain, error) {
	t, err := findToolchain(ctx, b.dir, b.goChoice.override())
	if err != nil {
		return t, err
	}
	if b.Local {
		t.system = runtime.GOOS
	}
	t.race = b.Race
	t.variables = b.Variables
	if c := b.Checkout; c != nil {
		t.cgo = c.Cgo
		t.tags = slices.Concat(t.tags, c.Tags)
		t = t.withNativeFiles(b.tree.NativeHash)
	}
	return t, nil
}

// compile runs "go build".
func (b *build) compile(ctx context.Context, t toolchain) (err error) {
	args := []string{"-mod=mod", b.Package}
	oldRelease := b.tree == nil && version.Compare(b.goChoice.needed, "go1.27") < 0
	if oldRelease || b.needsLegacyHTTP2 {
		t.tags = append(slices.Clip(t.tags), legacyHTTP2)
	}
	if b.Clock {
		if t, err = t.allowingOverlays(); err != nil {
			return fmt.Errorf("link the downloaded toolchain: %w", err)
		}
		overlay, err := clock.Overlay(t.root, b.dir)
		if err != nil {
			return err
		}
		args = slices.Insert(args, 0, "-overlay="+overlay)
	}
	if err := t.build(ctx, b.arch, b.program, b.progress, args...); err != nil {
		if overlayFailed.MatchString(err.Error()) {
			return fmt.Errorf("%w: %w", clock.ErrOtherGo, err)
		}
		return compileError{err}
	}
	if !b.Clock {
		return nil
	}
	text, err := os.ReadFile(b.program)
	if err == nil && !bytes.Contains(text, []byte(clock.Env)) { // the go command ignores an overlay of unused paths
		err = fmt.Errorf("%w: the program was built without the overlay", clock.ErrOtherGo)
	}
	return err
}

// overlayFailed matches a compile error in one of the packages that the clock overlay changes.
var overlayFailed = regexp.MustCompile(`(?m)^# (runtime|time)$`)
