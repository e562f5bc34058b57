package reproducer

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/secret"
)

// Flags are flags of 'sunder run', without their dashes.
type Flags map[string]string

// Args returns the flags as arguments.
func (f Flags) Args() (args []string) {
	for _, name := range slices.Sorted(maps.Keys(f)) {
		args = append(args, "--"+name+"="+f[name])
	}
	return args
}

// UnmarshalYAML is called by [yamlfile.Document.Decode].
func (f *Flags) UnmarshalYAML(decode func(any) error) error {
	var given map[string]runflag.Values
	if err := decode(&given); err != nil {
		return err
	}
	if len(given) > maxFlags {
		return fmt.Errorf("there may be at most %d flags", maxFlags)
	}

	*f = Flags{}
	for name, values := range given {
		if values == nil { // an empty value
			values = runflag.Values{""}
		}
		value, err := values.Join(name)
		if err != nil {
			return err
		}
		(*f)[name] = value
	}
	return nil
}

// MarshalYAML writes the values as words.
func (f Flags) MarshalYAML() (any, error) {
	words := map[string]Word{}
	for name, value := range f {
		words[name] = Word(value)
	}
	return words, nil
}

// A Word is a text that has no quotes if it is a number or a truth value.
type Word string

var unquoted = regexp.MustCompile(`^(true|false|0|[1-9]\d{0,17})$`)

// MarshalYAML implements [yaml.BytesMarshaler].
func (w Word) MarshalYAML() ([]byte, error) {
	if unquoted.MatchString(string(w)) {
		return []byte(w), nil
	}
	return yaml.Marshal(string(w))
}

func (f Flags) without(names ...string) Flags {
	rest := Flags{}
	for name, value := range f {
		if !slices.Contains(names, name) {
			rest[name] = value
		}
	}
	return rest
}

func (f Flags) with(name, value string) Flags {
	changed := f.without(name)
	if value != "" {
		changed[name] = value
	}
	return changed
}

// parts returns the pairs of a flag that has pairs, and otherwise its value.
func (f Flags) parts(name string) []string {
	value := f[name]
	if value == "" {
		return nil
	}
	if pairs, err := runflag.SplitPairs(value); err == nil && runflag.Has(name, runflag.Pairs) {
		return pairs
	}
	return []string{value}
}

func (f Flags) sortedParts(name string) []string { return slices.Sorted(slices.Values(f.parts(name))) }

// withParts is the inverse of [Flags.parts].
func (f Flags) withParts(name string, parts []string) Flags {
	if runflag.Has(name, runflag.Pairs) {
		return f.with(name, runflag.JoinPairs(parts))
	}
	return f.with(name, strings.Join(parts, ","))
}

// Common returns the flags with only those parts of one flag that other has too.
func (f Flags) Common(name string, other Flags) Flags {
	absent := func(part string) bool { return !slices.Contains(other.parts(name), part) }
	return f.withParts(name, slices.DeleteFunc(f.parts(name), absent))
}

// CheckSecrets returns an error if the environment lacks a secret whose placeholder the flags have.
func (f Flags) CheckSecrets() error {
	_, err := secret.Reveal(strings.Join(f.Args(), " "))
	return err
}

// locate replaces each relative path that leads nowhere by the nearest one in or above dir that does.
func (f Flags) locate(dir string) Flags {
	top, _ := filepath.Abs(dir) // without a working directory, no path is found
	for _, name := range runflag.With(runflag.Path) {
		isBuiltIn := name == "target" && !targetset.IsFile(f[name])
		if f[name] == "" || isBuiltIn {
			continue
		}
		value, suffix := targetset.SplitFile(f[name])
		paths := strings.Split(value, ",")
		for i, path := range paths {
			for above := top; !exists(paths[i]) && above != filepath.Dir(above); above = filepath.Dir(above) {
				if found := filepath.Join(above, path); !filepath.IsAbs(path) && exists(found) {
					paths[i] = found
				}
			}
		}
		f = f.with(name, strings.Join(paths, ",")+suffix)
	}
	return f
}
