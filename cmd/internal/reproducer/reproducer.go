// Package reproducer runs a finding again. It is the one way to do so, for people, searches and nights alike.
//
// A [Reproducer] is a small file. A [Shrinker] makes one from an invalid [Run], and [Tester.Repeat] uses one to decide
// whether a server has the bug. Both make their runs, which are called tries, through a [Tester].
package reproducer

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/goccy/go-yaml"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/reports"
)

// File is the name of a reproducer in a directory.
const File = "reproducer.yaml"

// version is the version of the format.
const version = yamlfile.Version

// A Reproducer says how to show a finding again. "sunder shrink" writes it, and "sunder repeat" and suites run it.
// A relative path in it is looked for in the working directory, and then in the file's directory and those above it.
// Its aliases may expand to 1 MiB, and a step may be nested 20 deep.
type Reproducer struct {
	// Version is the version of the format, 1. A file may leave it out.
	Version int `yaml:"version"`
	// About describes the violation.
	About string `yaml:"about,omitempty"`
	// Finding is its signature. A try shows the same bug if the same checker finds a violation or, for a crash, if it
	// has this very signature.
	Finding string `yaml:"finding"`
	// Target, Fleet, Workload, Nemesis and Seed are as in the entry of a suite, but have one value each.
	Target   string `yaml:"target,omitempty"`
	Fleet    string `yaml:"fleet,omitempty"`
	Workload string `yaml:"workload,omitempty"`
	Nemesis  string `yaml:"nemesis,omitempty"`
	Seed     Word   `yaml:"seed,omitempty"`
	// Flags are other flags of "sunder run", without their dashes. No setting is randomized. A secret
	// is written as "${SUNDER_SECRET_NAME}", and read from that environment variable. A list repeats a flag. There may be
	// 200 flags, each of up to 64 KiB or 100 files. "hosts" and "attach" are never used.
	Flags Flags `yaml:"flags,omitempty"`
	// Schedule has the steps, in place of a nemesis. It must not be empty.
	Schedule *Schedule `yaml:"schedule,omitempty"`
	// Needs lists what the steps and the settings need of a fleet and a build. With "race-detector", other versions
	// are built with it too.
	Needs []string `yaml:"needs,omitempty,flow"`
	// Rate is what fresh tries have shown. "sunder repeat" measures it again after an edit, if it needs it.
	Rate Rate `yaml:"rate,omitempty,flow"`
	// Necessary lists the parts without which the finding did not show reliably.
	Necessary []string `yaml:"necessary,omitempty"`

	// given names the settings of the server that its user has chosen. Shrinking keeps them.
	given []string
	// path is the file that was read, and wrap adds the position of one of its fields to an error.
	path string
	wrap func(field string, err error) error
}

// A Schedule has the fields of a schedule file.
type Schedule struct {
	// Every repeats the steps with this period.
	Every fault.Duration `yaml:"every,omitempty"`
	// Faults are the steps, as sentences or objects. A try proves nothing unless each acts in a quarter of its rounds.
	Faults []Step `yaml:"faults"`
}

// A Step is a fault of a schedule, which the nemesis parses.
type Step struct {
	sentence string
	object   json.RawMessage
	// comment describes an object in words.
	comment string
}

// UnmarshalYAML is called by [yamlfile.Document.Decode].
func (s *Step) UnmarshalYAML(decode func(any) error) (err error) {
	if decode(&s.sentence) == nil {
		return nil
	}
	var object any
	if err := decode(&object); err != nil {
		return err
	}
	if object, err = plain(object, maxStepDepth); err != nil {
		return err
	}
	s.object, err = json.Marshal(object)
	return err
}

// plain returns a decoded value whose fractions have no exponents, with which YAML would take them for strings.
func plain(value any, depth int) (_ any, err error) {
	if depth == 0 {
		return nil, fmt.Errorf("a step may be nested at most %d deep", maxStepDepth)
	}
	switch value := value.(type) {
	case float64:
		return json.Number(strconv.FormatFloat(value, 'f', -1, 64)), nil
	case []any:
		for i := 0; i < len(value) && err == nil; i++ {
			value[i], err = plain(value[i], depth-1)
		}
	case map[string]any:
		for key := range value {
			if value[key], err = plain(value[key], depth-1); err != nil {
				break
			}
		}
	}
	return value, err
}

// MarshalYAML writes the step on one line. An object that was read is written as its JSON, which changes no value.
func (s Step) MarshalYAML() ([]byte, error) {
	switch {
	case s.object == nil:
		return yaml.Marshal(s.sentence)
	case s.comment == "":
		return s.object, nil
	}
	var fields yaml.MapSlice
	if err := yaml.UnmarshalWithOptions(s.object, &fields, yaml.UseOrderedMap()); err != nil {
		return nil, err
	}
	return yaml.MarshalWithOptions(fields, yaml.Flow(true))
}

// WithDraft passes the arguments of a try to use, while a temporary file has the reproducer.
func (r Reproducer) WithDraft(use func(args []string) error) (err error) {
	dir, err := os.MkdirTemp("", "sunder-try-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	path := filepath.Join(dir, File)
	if err := r.Write(path); err != nil {
		return err
	}
	return use(r.Args(path))
}

// Write replaces a file with the reproducer.
func (r Reproducer) Write(path string) error {
	text, err := r.encode()
	if err != nil {
		return err
	}
	return reports.ReplaceFile(path, func(w io.Writer) error {
		_, err := w.Write(text)
		return err
	})
}

func (r Reproducer) encode() ([]byte, error) {
	r.About = secret.Mask(r.About)
	r.Version = version
	comments := yaml.CommentMap{}
	for i, s := range cmp.Or(r.Schedule, &Schedule{}).Faults {
		if s.comment != "" {
			comments[fmt.Sprintf("$.schedule.faults[%d]", i)] = []*yaml.Comment{yaml.HeadComment(" " + s.comment)}
		}
	}
	text := bytes.NewBufferString("# Run this with: sunder repeat FILE\n")
	err := yaml.NewEncoder(text, yaml.WithComment(comments), yaml.IndentSequence(true)).Encode(r)
	return text.Bytes(), err
}

// NoteOrigins notes which settings come from the user: all but the random ones. Without one of them, a try might
// test a server that the user does not run.
func (r *Reproducer) NoteOrigins(random []string) {
	r.given = slices.DeleteFunc(slices.Sorted(maps.Keys(r.Flags.without(random...))), func(flag string) bool {
		return !runflag.Has(flag, runflag.Server)
	})
}

// fields returns the settings that are not among the flags.
func (r *Reproducer) fields() map[string]*string {
	return map[string]*string{
		"target": &r.Target, "fleet": &r.Fleet, "workload": &r.Workload, "nemesis": &r.Nemesis, "seed": (*string)(&r.Seed),
	}
}

// Settings returns all flags of its runs, except for the schedule.
func (r Reproducer) Settings() Flags {
	all := Flags{}
	maps.Copy(all, r.Flags)
	for name, value := range r.fields() {
		if *value != "" {
			all[name] = *value
		}
	}
	return all
}

// With returns the reproducer with other settings, whose secrets it hides.
func (r Reproducer) With(settings Flags) Reproducer {
	r.Flags = settings.without(runflag.With(runflag.NotStored)...)
	for name, value := range r.Flags {
		r.Flags[name] = runflag.HideSecrets(name, value)
	}
	for name, value := range r.fields() {
		*value = r.Flags[name]
		delete(r.Flags, name)
	}
	return r
}

// RunFlags returns the flags of a run of the reproducer in this file.
func (r Reproducer) RunFlags(path string) Flags {
	all := r.Settings()
	all["profile"] = "fixed"
	if r.Schedule != nil {
		all["schedule"] = path
	}
	return all
}
