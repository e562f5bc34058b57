// Package targetset finds the target that a user names, among the entries of a catalogue, target files and built-in
// examples. It also knows their planted bugs and dangerous settings.
package targetset

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// A Set is the targets of a catalogue.
type Set struct {
	Entries map[string]target.Entry
	// Describe reads a target file. If it is nil, such files are not supported.
	Describe func(path string) (name string, e target.Entry, err error)
}

// IsFile reports whether a value of --target is a target file: its path, or the name of a built-in one.
func (s Set) IsFile(value string) bool { return s.Describe != nil && IsFile(value) }

// IsFile is [Set.IsFile] for a set that reads target files.
func IsFile(value string) bool {
	path, _ := SplitFile(value)
	return slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(path)) || strings.HasPrefix(value, ExamplePrefix)
}

// RaceSuffix follows a version, or the path of a target file, to build the server with Go's race detector.
const RaceSuffix = "+" + target.RaceEdition

// SplitFile splits a value of --target that is a target file into its path, and [RaceSuffix] or "".
func SplitFile(value string) (path, suffix string) {
	path = strings.TrimSuffix(value, RaceSuffix)
	return path, value[len(path):]
}

// IsExample reports whether a value names a target file that comes with sunder. With an extension, it is a path.
func IsExample(value string) bool {
	return strings.HasPrefix(value, ExamplePrefix) && filepath.Ext(value) == ""
}

// Find resolves a value of --target: a name with optional versions, such as "etcd@v3.6.5", or the path of a
// target description, which [RaceSuffix] may follow.
func (s Set) Find(value string) (name string, versions []string, entry target.Entry, err error) {
	if IsExample(value) && s.Describe != nil {
		name, entry, err = s.describeExample(strings.TrimPrefix(value, ExamplePrefix))
		return name, []string{""}, entry, err
	}
	if s.IsFile(value) {
		name, entry, err = s.describeFile(value)
		if _, taken := s.Entries[name]; taken && err == nil {
			err = fmt.Errorf("%s: name: a target named %s already exists; choose another name", value, name)
		}
		return name, []string{""}, entry, err
	}
	name, version, versioned := strings.Cut(value, "@")
	entry, err = suggest.Find("target", s.Entries, name)
	switch {
	case err != nil:
		return "", nil, entry, err
	case versioned && entry.Version == "":
		return "", nil, entry, fmt.Errorf("%s has no versions; remove @%s", name, version)
	case !versioned:
		version = entry.Version
	}
	versions = strings.Split(version, ",")
	if once := slices.Compact(slices.Sorted(slices.Values(versions))); len(once) < len(versions) {
		return "", nil, entry, fmt.Errorf("%s names a version twice; name each once", value)
	}
	return name, versions, entry, nil
}

// describeFile reads a target file. [RaceSuffix] has the effect of the field build.race.
func (s Set) describeFile(value string) (name string, e target.Entry, err error) {
	path, suffix := SplitFile(value)
	if name, e, err = s.Describe(path); err != nil || suffix == "" {
		return name, e, err
	}
	if e.Recipe == nil {
		return "", e, fmt.Errorf("%s needs the field build, which %s lacks", suffix, path)
	}

	recipe := e.Recipe("")
	recipe.Race = true
	e.Recipe = func(string) programs.Recipe { return recipe }
	return name, e, nil
}

// Close closes the connections of a target, if it keeps any.
func Close(t target.Target) error {
	if c, ok := t.(io.Closer); ok {
		return c.Close()
	}
	return nil
}
