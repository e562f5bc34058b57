// Package programs builds the programs that nodes run, without a container registry: servers from the Go module proxy
// or from a working tree, and sunder itself.
package programs

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/harness/failpoint"
)

// Recipe says how a server is built from its Go module.
type Recipe struct {
	Name    string // "etcd"
	Version string // "v3.6.16"
	Module  string // "go.etcd.io/etcd/server/v3"
	Package string // of its main function
	// Checkout, if set, is the source instead of a release; Package and Replace are then ignored. If Module is empty,
	// all local modules, consensus libraries and storage engines get failpoints, besides Points.
	Checkout *Checkout
	// Variables sets string variables of the program, by import path and name.
	Variables map[string]string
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

// CheckoutImages begins the name of each image that is built from a [Checkout].
const CheckoutImages = "sunder/checkout:"

// Ref returns the name of the recipe's image. For an edition it includes a hash of the edits, so that an image is
// rebuilt when a bug is added.
func (r Recipe) Ref() string {
	if r.Checkout != nil {
		return CheckoutImages + r.Fingerprint()
	}
	ref := "sunder/" + r.Name + ":" + r.edition("-")
	if r.Edition != "" {
		ref += "-" + r.Fingerprint()
	}
	return ref
}

// Fingerprint returns a short hash of all that decides the program: the recipe, the code that sunder adds, and the
// files of a checkout.
func (r Recipe) Fingerprint() string {
	plain := r
	plain.Checkout = nil
	plain.Licence = ""
	all := fmt.Appendf(nil, "%s %#v", edition, plain)
	if r.changed() {
		all = fmt.Append(all, failpoint.Source(), failpoint.CountersSource(), hookSource, tableSource, limitsSource, switches)
	}
	source := ""
	if c := r.Checkout; c != nil {
		all = fmt.Appendf(all, "%q %t", c.Tags, c.Cgo)
		if s, err := c.snapshot(); err == nil { // Check reports the error
			source = filepath.Base(s.dir) + "-"
		}
	}
	sum := sha256.Sum256(all)
	return source + hex.EncodeToString(sum[:4])
}

// Origin says, for reports, where the program comes from and how it differs from its release.
func (r Recipe) Origin() string {
	text := "built by sunder from " + r.source()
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

// source names the module or the directory that the program is built from.
func (r Recipe) source() string {
	if r.Checkout != nil {
		return r.Checkout.Dir
	}
	return r.Module
}

// Called is the version as it is named on the command line: "v3.6.16+bugs".
func (r Recipe) Called() string { return r.edition("+") }

func (r Recipe) edition(separator string) string {
	if r.Edition == "" {
		return r.Version
	}
	return strings.TrimPrefix(r.Version+separator+strings.ReplaceAll(r.Edition, "+", separator), separator)
}

// Check returns an error if the version is not valid for the module, or if a checkout cannot be read.
func (r Recipe) Check() error {
	if r.Checkout != nil {
		_, _, err := r.resolved()
		return err
	}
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
		f.AddGoStmt(oldestGo[len("go"):]), // the server's go.mod may raise it
		f.AddRequire(r.Module, r.Version),
	)
	for path, version := range r.Replace {
		err = errors.Join(err, f.AddReplace(path, "", path, version))
	}
	return f, err
}
