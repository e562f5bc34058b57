package forms

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// This file finds what Compose and systemd apply although no file names it: override files and drop-ins.

// These are Compose's default names, in its order of preference.
var (
	composeNames  = strings.Fields(`compose.yaml compose.yml docker-compose.yml docker-compose.yaml`)
	overrideNames = strings.Fields(`compose.override.yml compose.override.yaml docker-compose.override.yml
		docker-compose.override.yaml`)
)

// filesIn returns the files under a directory that match some patterns, in the order of those.
func filesIn(dir string, patterns ...string) (files []string) {
	for _, pattern := range patterns {
		names, _ := fs.Glob(os.DirFS(dir), pattern)
		for _, name := range names {
			files = append(files, filepath.Join(dir, name))
		}
	}
	return files
}

func sameName(a, b string) bool { return filepath.Base(a) == filepath.Base(b) }

func sameFile(a, b string) bool {
	x, _ := os.Stat(a) // a missing file is the same as no other
	y, _ := os.Stat(b)
	return os.SameFile(x, y)
}

// inProject resolves a path that is relative to the first Compose file.
func (r *reader) inProject(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(r.dir, name)
}

// readBeside reads a file that its owner, Compose or systemd, would find by itself.
func (m *member) readBeside(name, owner string) File {
	text, err := readNamedFile(name)
	if err != nil {
		m.problem("%w", err)
	}
	m.warn("%s was read from this machine, as %s would", printable(name), owner)
	return File{name, text}
}

// overrides returns the documents that Compose adds to a lone file with a default name. Any other choice of files is
// taken as with Compose's --file, and gets a warning for each default file that it lacks.
func (m *member) overrides(p project) []*yamlfile.Node {
	first := p.files[0].File
	found := filesIn(m.dir, overrideNames...)
	var defaults []string
	switch list, isListed := m.lookup(p.vars, "COMPOSE_FILE", first); {
	case isListed:
		for name := range strings.SplitSeq(list.Text, cmp.Or(p.vars["COMPOSE_PATH_SEPARATOR"].Text, ":")) {
			defaults = append(defaults, m.inProject(name))
		}
	case slices.Contains(overrideNames, filepath.Base(first)):
		defaults = filesIn(m.dir, composeNames...)
	case len(found) == 0, !slices.Contains(composeNames, filepath.Base(first)):
	case p.files[len(p.files)-1].File != first:
		defaults = found[:1]
	default:
		documents, err := yamlfile.ParseAll(found[0], []byte(m.readBeside(found[0], "Compose").Text))
		if err != nil {
			m.problem("%w", err)
		}
		return documents
	}
	for _, name := range defaults {
		switch at := slices.IndexFunc(p.files, func(n *yamlfile.Node) bool { return sameFile(n.File, name) }); {
		case at < 0:
			m.warn("%s is not read, although Compose reads it by default; add it with --server-config", printable(name))
		case at > 0 && name == defaults[0] && slices.Contains(overrideNames, filepath.Base(first)):
			m.warn("%s overrides %s, because it is given later; Compose's default is the reverse", name, first)
		}
	}
	return nil
}

// unitPath returns the path of the unit, if that or the directory of a drop-in shows it.
func (r *reader) unitPath() (unit string) {
	for _, file := range r.units {
		if strings.HasSuffix(file.Name, ".service") {
			return file.Name
		}
		if dir := filepath.Dir(file.Name); strings.HasSuffix(dir, ".service.d") {
			unit = strings.TrimSuffix(dir, ".d")
		}
	}
	return unit
}

var unitDir = regexp.MustCompile(`/(etc|run|(usr/(local/)?)?lib)/systemd/system$`)

// inUnitDirs is [filesIn] for the directories that systemd searches, by precedence, if a unit is in one of them.
func inUnitDirs(unit string, patterns ...string) (files []string) {
	dir, _ := filepath.Abs(filepath.Dir(unit))
	if !unitDir.MatchString(dir) {
		return filesIn(filepath.Dir(unit), patterns...)
	}
	for _, top := range []string{"etc", "run", "usr/local/lib", "usr/lib", "lib"} {
		files = append(files, filesIn(unitDir.ReplaceAllString(dir, "/"+top+"/systemd/system"), patterns...)...)
	}
	return files
}

// dropIns returns the paths of a unit's drop-ins. Of two with one name, systemd applies the earlier.
func dropIns(unit string) []string {
	const inside = ".d/[^.]*.conf"
	patterns := []string{filepath.Base(unit) + inside}
	prefix, _, isInstance := strings.Cut(filepath.Base(unit), "@")
	if isInstance {
		patterns = append(patterns, prefix+"@.service"+inside)
	}
	for i := len(prefix) - 1; i > 0; i-- {
		if prefix[i] == '-' {
			patterns = append(patterns, prefix[:i+1]+".service"+inside)
		}
	}
	return inUnitDirs(unit, append(patterns, "service"+inside)...)
}

// withDropIns returns the given units and drop-ins, and the other drop-ins that systemd would apply.
func (m *member) withDropIns() []File {
	unit, files := m.unitPath(), slices.Clone(m.units)
	if unit == "" {
		return files
	}
	isRead := func(name string) bool {
		return slices.ContainsFunc(files, func(f File) bool { return sameName(f.Name, name) })
	}
	for _, name := range dropIns(unit) {
		if !isRead(name) {
			files = append(files, m.readBeside(name, "systemd"))
		}
	}
	if all := inUnitDirs(unit, filepath.Base(unit)); len(all) > 1 && isRead(unit) && !sameFile(all[0], unit) {
		m.warn("%s is not read, although systemd prefers it to the given unit", printable(all[0]))
	}
	ofInstances := strings.Replace(filepath.Base(unit), "@.", "@?*.", 1) + ".d/[^.]*.conf"
	for _, name := range slices.DeleteFunc(inUnitDirs(unit, filepath.Base(unit), ofInstances), isRead) {
		m.warn("%s is not read; if it applies to this member, add it with --server-config", printable(name))
	}
	return files
}
