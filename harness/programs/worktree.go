package programs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
)

// This file copies a program out of a working tree.

// A workTree is the packages of a program.
type workTree struct {
	main     listedPackage
	packages []listedPackage
	// withCgo are the packages of the edition with the race detector, which needs cgo and may have other imports.
	withCgo []listedPackage
	// work is the workspace, with absolute paths, or nil.
	work     *modfile.WorkFile
	settings string // see [manifest]
	cgo      bool
}

// buildSettings are the settings of the go command that make another program of the same files.
var buildSettings = []string{
	"GOVERSION", "GOFLAGS", "GOEXPERIMENT", "GOFIPS140", "GOAMD64", "GOARM64",
	"CC", "CXX", "CGO_CFLAGS", "CGO_CPPFLAGS", "CGO_CXXFLAGS", "CGO_LDFLAGS",
}

func (c *Checkout) list(ctx context.Context, progress io.Writer) (w workTree, err error) {
	if _, err := os.ReadDir(c.Dir); err != nil {
		return w, err
	}
	scratch, err := os.MkdirTemp("", "sunder-list-")
	if err != nil {
		return w, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	t, err := findToolchain(ctx, c.Dir, "")
	if err != nil {
		return w, err
	}
	if t, w.work, err = t.inWorkspace(ctx, scratch); err != nil {
		return w, err
	}
	settings, err := t.run(ctx, io.Discard, append([]string{"env"}, buildSettings...)...)
	if err != nil {
		return w, err
	}
	w.settings = string(settings)
	w.cgo = c.Cgo
	t.tags = slices.Concat(t.tags, c.Tags)
	t.cgo = c.Cgo

	racing := t
	racing.race = true
	// The errors of that edition matter only if it is built.
	if w.withCgo, err = racing.listPackages(ctx, runtime.GOARCH, progress, "-e", "."); err != nil {
		return w, err
	}
	if w.packages, err = t.listPackages(ctx, runtime.GOARCH, progress, "."); err != nil {
		if leftOut := w.leftOutCgo(); len(leftOut) > 0 {
			err = errors.Join(err, errors.New(cgoAdvice(leftOut)))
		}
		return w, err
	}
	if w.main = w.packages[len(w.packages)-1]; w.main.Name != "main" || w.main.Module == nil {
		return w, fmt.Errorf("%s is not the main package of a module", w.main.ImportPath)
	}
	standard := func(p listedPackage) bool { return p.Module == nil }
	w.packages = slices.DeleteFunc(w.packages, standard)
	w.withCgo = slices.DeleteFunc(w.withCgo, standard)
	return w, renameUnrequirable(slices.Concat(w.packages, w.withCgo))
}

// leftOutCgo returns the packages that would use cgo if the build allowed it.
func (w workTree) leftOutCgo() []string {
	if w.cgo {
		return nil
	}
	return cgoPackages(w.withCgo)
}

// renameUnrequirable handles the main modules with paths such as "example.com/kv/v1", which no other module can
// require. Their packages keep their import paths, as a directory v1 of the module "example.com/kv".
func renameUnrequirable(packages []listedPackage) error {
	taken := map[string]bool{}
	for _, p := range packages {
		taken[p.Module.Path] = true
	}
	for _, p := range packages {
		if _, _, ok := module.SplitPathVersion(p.Module.Path); ok {
			continue
		}
		parent := path.Dir(p.Module.Path)
		if taken[parent] {
			return fmt.Errorf("sunder cannot build a program that has both of the modules %s and %s, because Go allows "+
				"the second path only for a main module; rename it", parent, p.Module.Path)
		}
		p.Module.Path = parent
	}
	return nil
}

// inWorkspace returns the toolchain with the workspace of its directory, if there is one. The go command adds checksums
// to a file beside go.work, so it gets a copy in scratch.
func (t toolchain) inWorkspace(ctx context.Context, scratch string) (toolchain, *modfile.WorkFile, error) {
	out, err := t.with("GOWORK="+os.Getenv("GOWORK")).run(ctx, io.Discard, "env", "GOWORK")
	file := strings.TrimSpace(string(out))
	if err != nil || file == "" || file == "off" {
		return t, nil, err
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return t, nil, err
	}
	work, err := modfile.ParseWork(file, text, nil)
	if err != nil {
		return t, nil, err
	}
	dir := filepath.Dir(file)
	var uses []*modfile.Use
	for _, u := range work.Use {
		uses = append(uses, &modfile.Use{Path: absolute(dir, u.Path)})
	}
	work.SetUse(uses)
	for _, r := range work.Replace {
		if r.New.Version == "" && r.New.Path != "" {
			err = errors.Join(err, work.AddReplace(r.Old.Path, r.Old.Version, absolute(dir, r.New.Path), ""))
		}
	}
	work.Cleanup()
	vendored, _ := os.ReadFile(filepath.Join(dir, "vendor", "modules.txt"))
	if !bytes.HasPrefix(vendored, []byte("## workspace")) { // vendored modules need no checksums
		sums, _ := os.ReadFile(file + ".sum") // it is optional
		file = filepath.Join(scratch, "go.work")
		err = errors.Join(err, os.WriteFile(file, modfile.Format(work.Syntax), 0o644), os.WriteFile(file+".sum", sums, 0o644))
	}
	return t.with("GOWORK=" + file), work, err
}

func absolute(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// files returns the content of the program's snapshot.
func (w workTree) files() (fileSet, error) {
	all := slices.Concat(w.packages, w.withCgo)
	files, err := nativeFiles(all)
	if err != nil {
		return nil, err
	}
	about := w.manifest()
	if len(files) > 0 {
		about.NativeHash = files.hash()
	}
	modules := map[string]*listedModule{}
	for _, p := range all {
		modules[p.Module.Path] = p.Module
		if !p.editable() {
			continue
		}
		for _, name := range slices.Concat(p.GoFiles, p.CgoFiles, p.IgnoredGoFiles, p.IgnoredOtherFiles, p.EmbedFiles,
			p.CFiles, p.CXXFiles, p.FFiles, p.HFiles, p.SFiles, p.SysoFiles) {
			if strings.HasSuffix(name, "_test.go") && !slices.Contains(p.EmbedFiles, name) {
				continue
			}
			if err := files.read(path.Join(copyDir(p.Module.Path), p.inModule(), name), filepath.Join(p.Dir, name)); err != nil {
				return nil, err
			}
		}
	}
	if err := w.addModuleFiles(files, about, modules); err != nil {
		return nil, err
	}
	files[manifestFile], err = json.Marshal(about)
	return files, err
}

// manifest describes the program.
func (w workTree) manifest() manifest {
	about := manifest{
		Package: w.main.ImportPath, Module: w.main.Module.Path, Releases: map[string]string{},
		LeftOutCgo: w.leftOutCgo(), Go: releaseOf(w.settings), Settings: w.settings,
	}
	for _, p := range slices.Concat(w.packages, w.withCgo) {
		m := p.Module
		about.Modules = append(about.Modules, m.Path)
		if p.editable() {
			about.Copied = append(about.Copied, m.Path)
		}
		switch used := cmp.Or(m.Replace, m); {
		case m.local():
			about.Local = append(about.Local, m.Path)
		case used.Path == m.Path:
			about.Releases[m.Path] = used.Version
		}
	}
	for _, list := range []*[]string{&about.Modules, &about.Copied, &about.Local} {
		slices.Sort(*list)
		*list = slices.Compact(*list)
	}
	about.Packages = slices.DeleteFunc(sourcePackages(w.packages), func(p sourcePackage) bool {
		return !slices.Contains(about.Copied, p.Module)
	})
	return about
}

// addModuleFiles adds the go.mod of each copied module, and one for the snapshot as a whole. That one is then the main
// module, so it takes over the directives that count only there.
func (w workTree) addModuleFiles(files fileSet, about manifest, modules map[string]*listedModule) error {
	outer := &modfile.File{Syntax: &modfile.FileSyntax{}}
	language := cmp.Or(w.main.Module.GoVersion, "1.16")
	var debug []*modfile.Godebug
	vendored := slices.ContainsFunc(w.packages, listedPackage.vendored)
	errs := []error{outer.AddModuleStmt("sunder.invalid/checkout")}
	for _, name := range about.Copied {
		m, to := modules[name], path.Join(copyDir(name), "go.mod")
		if m.Main || !vendored {
			if err := files.read(to, filepath.Join(m.Dir, "go.mod")); err != nil {
				return err
			}
		}
		if m.Main {
			own, err := modfile.Parse(filepath.Join(m.Dir, "go.mod"), files[to], nil)
			if err != nil {
				return err
			}
			sums, _ := os.ReadFile(filepath.Join(m.Dir, sumFile)) // a module without dependencies has none
			files[sumFile], debug = slices.Concat(files[sumFile], sums, []byte("\n")), own.Godebug
			errs = append(errs, takeOver(outer, files, m.Dir, own.Replace))
			for _, x := range own.Exclude { // or the requirement of a dependency would select it
				errs = append(errs, outer.AddExclude(x.Mod.Path, x.Mod.Version))
			}
		}
		if vendored { // the requirements may not be available
			files[to] = fmt.Appendf(nil, "module %q\n\ngo %s\n", name, cmp.Or(m.GoVersion, "1.16"))
		}
	}
	if w.work != nil {
		if debug = w.work.Godebug; w.work.Go != nil {
			language = w.work.Go.Version
		}
		errs = append(errs, takeOver(outer, files, "", w.work.Replace))
	}
	for _, name := range about.Modules { // each at exactly the version that the tree selects
		m := modules[name]
		_, major, _ := module.SplitPathVersion(name)
		used := cmp.Or(m.Replace, m)
		if slices.Contains(about.Copied, name) {
			used = &listedModule{Path: "./" + copyDir(name)}
		}
		errs = append(errs, outer.AddRequire(name, cmp.Or(m.Version, cmp.Or(module.PathMajorPrefix(major), "v0")+".0.0")))
		if used != m {
			errs = append(errs, outer.AddReplace(name, "", used.Path, used.Version))
		}
	}
	// The code that sunder adds may need a newer language, which must not change the defaults of the runtime.
	newest := slices.MaxFunc([]string{"go" + language, oldestGo}, version.Compare)
	errs = append(errs, outer.AddGoStmt(newest[len("go"):]), outer.AddGodebug("default", version.Lang("go"+language)))
	for _, d := range debug {
		errs = append(errs, outer.AddGodebug(d.Key, d.Value))
	}
	outer.Cleanup()
	files["go.mod"] = modfile.Format(outer.Syntax)
	return errors.Join(errs...)
}

// takeOver adds the replace directives of a file in dir to outer. Even a module of which the program uses no package
// takes part in the selection of versions, so the go.mod of each local replacement goes into files.
func takeOver(outer *modfile.File, files fileSet, dir string, directives []*modfile.Replace) error {
	for _, r := range directives {
		to := r.New
		if to.Version == "" {
			to.Path = "./" + copyDir(r.Old.Path) + "+unused"
			switch err := files.read(path.Join(to.Path, "go.mod"), filepath.Join(absolute(dir, r.New.Path), "go.mod")); {
			case errors.Is(err, fs.ErrNotExist): // the go command has not needed it
				continue
			case err != nil:
				return err
			}
		}
		if err := outer.AddReplace(r.Old.Path, r.Old.Version, to.Path, to.Version); err != nil {
			return err
		}
	}
	return nil
}
