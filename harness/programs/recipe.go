// Package programs builds the programs that nodes run, without a container registry: servers from the Go module proxy,
// and sunder itself. Users need it only to add a target that is built from source.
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
	"path/filepath"
	"runtime"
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
	// Replace repeats the replace directives of the server's own go.mod, which the go command ignores in a dependency.
	// It maps a module to a version of the same module.
	Replace map[string]string
	// Path is the program's path in an image.
	Path string
	// Local says that the program runs beside the controller, so it is built for this machine's operating system.
	Local bool
	// Clock makes the program support clock faults; see package clock.
	Clock bool
	// Points lists the modules of the program that get failpoints: places in the code at which a run can stop the
	// program; see package failpoint.
	Points []string
	// PointDirs lists packages of Module that get failpoints, by directory, if the whole module is too large for Points.
	PointDirs []string
	// Limits are the internal limits that a run can set. One that this version's source lacks is left out.
	Limits []Limit
	// Race builds the program with Go's race detector; see canBuildRace.
	Race bool
	// Edits are changes of the source. Edition names the result, such as "bugs" or "race+bugs".
	Edits   []Edit
	Edition string
	// Licence is a notice for users who want to distribute the program. It may be empty.
	Licence string
}

// Ref returns the name of the recipe's image. For an edition it includes a hash of the edits, so that an image is
// rebuilt when a bug is added.
func (r Recipe) Ref() string {
	ref := "sunder/" + r.Name + ":" + r.edition("-")
	if r.Edition != "" {
		ref += "-" + r.Fingerprint()
	}
	return ref
}

// Fingerprint returns a short hash of all changes that the recipe makes to the source.
func (r Recipe) Fingerprint() string {
	all := fmt.Append(nil, edition, r.Clock, r.Points, r.Edits)
	if r.hasPoints() {
		all = append(all, failpoint.Source()...)
	}
	if len(r.PointDirs) > 0 || len(r.Limits) > 0 || r.Race { // other recipes keep their fingerprints
		all = fmt.Append(all, r.PointDirs, r.Limits, limitsSource, r.Race)
	}
	if len(r.Edits) > 0 {
		all = append(all, switches...)
	}
	sum := sha256.Sum256(all)
	return hex.EncodeToString(sum[:4])
}

// Origin says, for reports, where the program comes from and how it differs from its release.
func (r Recipe) Origin() string {
	text := "built by sunder from " + r.Module
	if r.Clock {
		text += ", with support for clock faults"
	}
	if r.hasPoints() {
		text += ", with failpoints"
	}
	if r.Race {
		text += ", with the race detector"
	}
	return text
}

// Called is the version as it is named on the command line: "v3.6.16+bugs".
func (r Recipe) Called() string { return r.edition("+") }

func (r Recipe) edition(separator string) string {
	if r.Edition == "" {
		return r.Version
	}
	return r.Version + separator + strings.ReplaceAll(r.Edition, "+", separator)
}

// Build builds a static Linux program for the given architecture, and returns its path. It needs Go and, for modules
// that are not cached, the module proxy. The go command's output goes to progress. The build uses a temporary module in
// dir.
func Build(ctx context.Context, r Recipe, arch, dir string, progress io.Writer) (program string, err error) {
	mod, err := r.goMod()
	if err != nil {
		return "", err
	}
	if err := r.checkRace(ctx, arch); err != nil {
		return "", fmt.Errorf("build %s %s: %w", r.Name, r.Called(), err)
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
	if errors.Is(err, clock.ErrOtherGo) { // the go command downloads a version that works
		err = r.compile(ctx, dir, arch, program, progress, clock.KnownGo)
	}
	if err != nil {
		return "", fmt.Errorf("build %s %s: %w", r.Name, r.Called(), err)
	}
	return program, nil
}

// compile builds the program in dir. A version of Go that is not empty overrides the user's choice of toolchain.
func (r Recipe) compile(ctx context.Context, dir, arch, program string, progress io.Writer, version string) error {
	t, err := findToolchain(ctx, dir, version)
	if err != nil {
		return err
	}
	if r.Local {
		t.system = runtime.GOOS
	}
	t.race = r.Race
	if !r.Clock {
		return t.build(ctx, arch, program, progress, "-mod=mod", r.Package)
	}
	// The overlay is for one toolchain, and the server's modules may require a newer one. Loading them records that in
	// go.mod, from which the go command then selects the toolchain.
	if _, err := t.forNodes(arch).run(ctx, progress, "list", "-mod=mod", "-deps", r.Package); err != nil {
		return err
	}
	if t, err = findToolchain(ctx, dir, version); err != nil {
		return err
	}
	t.race = r.Race
	if t, err = t.allowingOverlays(); err != nil {
		return fmt.Errorf("link the downloaded toolchain: %w", err)
	}
	overlay, err := clock.Overlay(t.root, dir)
	if err != nil {
		return err
	}
	if err := t.build(ctx, arch, program, progress, "-overlay="+overlay, "-mod=mod", r.Package); err != nil {
		return err
	}
	text, err := os.ReadFile(program)
	if err == nil && !bytes.Contains(text, []byte(clock.Env)) { // the go command ignores an overlay of unused paths
		err = fmt.Errorf("%w: %s %s was built without the overlay", clock.ErrOtherGo, r.Name, r.Called())
	}
	return err
}

// Check returns an error if the version is not valid for the module.
func (r Recipe) Check() error {
	err := module.Check(r.Module, r.Version)
	if _, major, _ := module.SplitPathVersion(r.Module); err != nil && major == "" && semver.IsValid(r.Version) {
		return fmt.Errorf("%s has no version %q that the module proxy can serve, because its module path lacks /%s; "+
			"name a binary with --program %[2]s=PATH", r.Name, r.Version, semver.Major(r.Version))
	}
	if err == nil && semver.Canonical(r.Version) != r.Version {
		err = errors.New("it is not of the form v1.2.3")
	}
	if err != nil {
		return fmt.Errorf("%s has no version %q: %w", r.Name, r.Version, err)
	}
	return nil
}

// goMod returns a go.mod that requires only the server.
func (r Recipe) goMod() (*modfile.File, error) {
	if err := r.Check(); err != nil {
		return nil, err
	}
	f := &modfile.File{Syntax: &modfile.FileSyntax{}}
	err := errors.Join(
		f.AddModuleStmt("sunder.invalid/"+r.Name),
		f.AddGoStmt("1.24"), // the server's go.mod may raise it
		f.AddRequire(r.Module, r.Version),
	)
	for path, version := range r.Replace {
		err = errors.Join(err, f.AddReplace(path, "", path, version))
	}
	return f, err
}
