package described

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
)

// A Build is a Go program that sunder builds with an adjustable clock and with failpoints, which are places in the code
// at which a fault can stop it. On the "docker" fleet a container has only this program, and none for "prepare" or
// "roles".
type Build struct {
	// Package is the directory of the main package, relative to the file. It is required.
	Package string `yaml:"package"`
	// Failpoints lists further modules that get failpoints. All local modules do, and so does each with a word in its
	// path that begins with "raft", "paxos" or "dragonboat". So do bbolt, Bolt, Badger, Pebble, goleveldb, BuntDB, NutsDB,
	// RoseDB, Bitcask, etcd's server, and modules named "wal".
	Failpoints []string `yaml:"failpoints"`
	// Clocks is false to turn off clock faults, for a system that is safe only if clocks agree, such as one that reads
	// under a leader's lease. The default is true.
	Clocks *bool `yaml:"clocks"`
	// Race adds Go's race detector, which needs a C compiler.
	Race bool `yaml:"race"`
	// Tags are build tags, besides those in GOFLAGS.
	Tags []string `yaml:"tags"`
	// Cgo enables cgo. The program is linked statically.
	Cgo bool `yaml:"cgo"`
}

// builtProgram is the path of such a program in its image.
const builtProgram = "/usr/local/bin/server"

// checkBuild validates the field build. It does not run the go command, because every process of a run reads the file.
func (d *Description) checkBuild() (field string, err error) {
	b := d.Build
	switch {
	case d.Program != "" || d.Image != "":
		return "build", errors.New("it replaces program and image; remove them")
	case d.Maelstrom != "":
		return "build", errors.New("sunder does not build a program for Maelstrom; use program")
	case b.Package == "":
		return "build", errors.New("package is required: the directory of the main package, such as ./cmd/server")
	case !filepath.IsAbs(b.Package):
		b.Package = filepath.Join(d.dir, b.Package)
	}
	if _, err := os.ReadDir(b.Package); err != nil {
		return "build.package", fmt.Errorf("it must be a directory, relative to this file: %w", err)
	}
	return "", nil
}

// capabilities returns what the build adds to a program. b may be nil.
func (b *Build) capabilities() []capability.Name {
	switch {
	case b == nil:
		return nil
	case b.Clocks != nil && !*b.Clocks:
		return []capability.Name{capability.Failpoints}
	}
	return []capability.Name{capability.Failpoints, capability.Clock, capability.TimeOfDay}
}

// recipes returns [target.Entry].Recipe. All its results have the same state of the source.
func (d *Description) recipes() func(version string) programs.Recipe {
	r := d.recipe()
	d.checkout = r.Checkout
	return func(string) programs.Recipe { return r }
}

// recipe returns how to build the program from the present state of its source.
func (d *Description) recipe() programs.Recipe {
	b := d.Build
	return programs.Recipe{
		Name: d.Name, Edition: programs.SourceEdition, Path: builtProgram, Clock: true, Race: b.Race, Points: b.Failpoints,
		Checkout: &programs.Checkout{Dir: b.Package, Tags: b.Tags, Cgo: b.Cgo},
	}
}

// Build implements [target.Builder].
func (t *Target) Build(ctx context.Context, log io.Writer) (can []capability.Name, err error) {
	if t.description.Build == nil {
		return nil, nil
	}
	r := t.description.recipe()
	t.description.checkout = r.Checkout
	can = []capability.Name{capability.NodeFailpoint, capability.NodeClock}
	if runtime.GOOS != "linux" {
		r.Local, r.Clock, can = true, false, can[:1]
	}
	if _, err := r.Checkout.Snapshot(ctx, log); err != nil {
		return nil, err
	}
	t.built, err = programs.Program(ctx, r, runtime.GOARCH, false, log)
	return can, err
}

// programAt returns the program of a member. Unless the file names it, it comes from [Target.Build] or from the fleet.
func (t *Target) programAt(p node.Placement) string {
	return cmp.Or(t.description.Program, t.built, p.Program, builtProgram)
}
