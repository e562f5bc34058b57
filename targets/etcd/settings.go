package etcd

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
	"github.com/sunder-dev/sunder/targets/internal/forms"
)

// This file reads arguments, variables and a configuration file as etcd does. It decides nothing, and repairs nothing.

// A form is a way to give etcd a setting.
type form int

const (
	asFlag form = iota
	asVariable
	asKey
)

// A setting is one flag, variable or key of the user.
type setting struct {
	form form
	// name is that of a flag without its dashes, that of a variable, or the path of a key in lower case.
	name string
	// flag is the flag that it stands for in some version, or "".
	flag string
	// Value is its text. For a key, that is the text which the flag would have, and typed is the value as in JSON.
	forms.Value
	typed any
	// words are the arguments of a flag that has no equals sign.
	words []string
	// referenced and external are as in [forms.Variable].
	referenced, external bool
	// wrap adds the file, the position and the name to an error about it. Errors quote no values, which may be secret.
	wrap func(error) error

	fate
}

// flagName matches the names that are safe to print: an argument that only looks like a flag may be a secret.
var flagName = regexp.MustCompile(`^[\w.-]{1,80}$`)

// readArgs parses a command line by the rules of Go's flag package.
func readArgs(args []forms.Value) (settings []setting, problems []error) {
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if arg.Text == "--" && i == len(args)-1 {
			break
		}
		bare := strings.TrimPrefix(strings.TrimPrefix(arg.Text, "-"), "-")
		name, text, hasValue := strings.Cut(bare, "=")
		if bare == arg.Text || strings.HasPrefix(name, "-") || !flagName.MatchString(name) {
			return settings, append(problems, strayArgument(arg, i, settings))
		}

		s := setting{form: asFlag, name: name, Value: arg, wrap: func(err error) error { return arg.Wrap("--"+name, err) }}
		s.Text = text
		info, known := knownFlags[name]
		if known {
			s.flag = name
		}
		hasNext := i+1 < len(args)
		// Only the server knows whether an unknown flag takes a value. It gets both words as they are.
		nextIsValue := known || hasNext && !strings.HasPrefix(args[i+1].Text, "-")
		switch {
		case hasValue:
		case known && (info.kind == boolKind || info.kind == obsoleteKind), !nextIsValue:
			s.Text = "true"
			s.words = []string{arg.Text}
		case !hasNext:
			problems = append(problems, s.wrap(errors.New("it needs a value")))
			continue
		default:
			i++
			s.Value = args[i]
			s.words = []string{arg.Text, s.Text}
		}
		settings = append(settings, s)
	}
	return settings, problems
}

// strayArgument returns the error for the argument at an index, which is no flag and follows some settings.
func strayArgument(arg forms.Value, index int, before []setting) error {
	if arg.Unknown != "" {
		return fmt.Errorf("%s: argument %d of etcd comes from %s; write it out", arg.Place, index+1, arg.Unknown)
	}
	if n := len(before); n > 0 && knownFlags[before[n-1].flag].kind == boolKind && len(before[n-1].words) == 1 {
		return before[n-1].wrap(errors.New("etcd takes the next word for a stray argument, and does not start; " +
			"join the value with an equals sign"))
	}
	return fmt.Errorf("%s: argument %d of etcd is not a flag, so etcd does not start", arg.Place, index+1)
}

// readVariables returns the settings of an environment.
func readVariables(env []forms.Variable) (settings []setting) {
	for _, v := range env {
		s := setting{form: asVariable, name: v.Name, Value: v.Value, referenced: v.Referenced, external: v.External}
		s.wrap = func(err error) error { return v.Wrap(v.Name, err) }
		flag := strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(v.Name, envPrefix), "_", "-"))
		if _, known := knownFlags[flag]; known && variableOf(flag) == v.Name && flag != "version" { // etcd unsets that one
			s.flag = flag
		}
		settings = append(settings, s)
	}
	return settings
}

// readKeys returns the settings of etcd's YAML file. The values come from the parser that etcd uses, for which yes is a
// boolean and "yes" is not.
func readKeys(file forms.File) (settings []setting, problems []error) {
	var checked, tree deploy.Tree
	doc, err := yamlfile.Parse(file.Name, []byte(file.Text))
	if err == nil {
		err = doc.Decode(&checked)
	}
	if err != nil {
		return nil, []error{err}
	}
	exactNumbers := func(d *json.Decoder) *json.Decoder {
		d.UseNumber()
		return d
	}
	if yaml.Unmarshal([]byte(file.Text), &tree, exactNumbers) != nil { // the error may quote a value
		return nil, []error{fmt.Errorf("%s: etcd cannot read this YAML; look for tabs, and for numbers that are not finite",
			file.Name)}
	}
	if len(tree) == 0 {
		return nil, []error{fmt.Errorf("%s has no settings; for etcd's defaults, write a file with only a name", file.Name)}
	}

	seen := map[string]bool{}
	for _, key := range tree.Paths() {
		s := setting{form: asKey, name: deploy.Fold(key), typed: tree.Get(key)}
		s.wrap = func(err error) error { return doc.Wrap(key, err) }
		s.flag = flagsByKey[s.name]
		s.Text = flagText(s.typed, s.kind())
		switch {
		case seen[s.name]:
			problems = append(problems, s.wrap(errors.New("it is set twice; etcd ignores the case of keys")))
		case s.typed == nil && tree[key] != nil:
			problems = append(problems, s.wrap(errors.New("etcd would ignore a key with a dot; write a section")))
		}
		seen[s.name] = true
		settings = append(settings, s)
	}
	return settings, problems
}

// flagsByKey is the inverse of [keyOf].
var flagsByKey = func() map[string]string {
	flags := map[string]string{}
	for name := range knownFlags {
		flags[keyOf(name)] = name
	}
	return flags
}()

// flagText returns the value of a key as a flag of a kind would have it.
func flagText(typed any, k kind) string {
	switch typed := typed.(type) {
	case nil:
		return ""
	case json.Number:
		if k == durationKind {
			return typed.String() + "ns"
		}
	case []any:
		var elements []string
		for _, e := range typed {
			elements = append(elements, fmt.Sprint(e))
		}
		return strings.Join(elements, ",")
	}
	return fmt.Sprint(typed)
}

func (s setting) kind() kind {
	if k, ok := keysWithoutFlags[s.name]; ok {
		return k
	}
	return knownFlags[s.flag].kind
}

// knownTo reports whether a version has the setting in this form.
func (s setting) knownTo(v version) bool {
	if s.form == asKey {
		return v.reads(s.name)
	}
	return v.hasFlag(s.flag)
}

// checkType returns an error unless etcd can decode the value.
func (s setting) checkType() error {
	k := s.kind()
	if s.form != asKey {
		return k.check(s.Text)
	}
	isText := func(value any) bool {
		_, ok := value.(string)
		return ok || value == nil
	}
	_, isBool := s.typed.(bool)
	number, isNumber := s.typed.(json.Number)
	list, isList := s.typed.([]any)
	switch k {
	case textKind:
		if !isText(s.typed) {
			return errors.New("expected a text; put a number or a boolean in quotes, and join a list with commas")
		}
	case listKind:
		if !isList || slices.ContainsFunc(list, func(e any) bool { return !isText(e) }) {
			return errors.New("expected a list of texts, in brackets")
		}
	case boolKind:
		if !isBool {
			return fmt.Errorf("%w, without quotes", errBoolean)
		}
	case durationKind:
		if !isNumber || intKind.check(number.String()) != nil {
			return errors.New("etcd's file takes a whole number of nanoseconds, without a unit or quotes")
		}
	default:
		if !isNumber {
			return fmt.Errorf("%w or quotes", errInteger)
		}
		return k.check(number.String())
	}
	return nil
}
