package forms

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// This file reads Compose files by the rules of the Compose Specification.

// A project is a set of Compose files, of which each overrides those before it.
type project struct {
	files []*yamlfile.Node
	// vars are those of .env, for interpolation. dotEnv has what reading it has found.
	vars   environment
	dotEnv *member
}

func (r *reader) readCompose() *member {
	r.dir = filepath.Dir(r.composeFiles[0].File)
	p := project{files: r.composeFiles, vars: environment{}}
	p.dotEnv = r.newMember()
	p.dotEnv.readProjectVariables(p)
	p.files = append(p.files, p.dotEnv.overrides(p)...)

	defined := map[string]*yamlfile.Node{}
	for _, file := range p.files {
		services := file.Get("services")
		switch include := file.Get("include"); {
		case include != nil:
			p.dotEnv.problem("%s: sunder does not follow include; %s", placeOf(include), giveMerged)
			return p.dotEnv
		case services.Is(yamlfile.Mapping):
			maps.Copy(defined, services.Map)
		case !services.Is(yamlfile.Null), !file.Is(yamlfile.Mapping):
			p.dotEnv.problem("%s: expected services, as in the other Compose documents", placeOf(file))
			return p.dotEnv
		}
	}
	if len(defined) == 0 {
		return r.failure("%s: the Compose files have no services", r.composeFiles[0].File)
	}

	for _, volumes := range valuesOf(p.files, "volumes") {
		for name, volume := range volumes.Map { // one with options, such as external, may have files already
			isPrivate, isKnown := r.private["the volume "+printable(name)]
			r.private["the volume "+printable(name)] = len(volume.Map) == 0 && (isPrivate || !isKnown)
		}
	}

	var candidates []candidate
	for _, name := range slices.Sorted(maps.Keys(defined)) {
		c := candidate{member: r.newMember(), container: name}
		c.name = "service " + printable(name)
		layers := c.layers(p.files, name)
		if len(c.problems) > 0 && lastOf(layers, "image") == nil { // nothing shows whether it is a member
			p.dotEnv.warn("%s is not read, because of its extends; %s", c.name, giveMerged)
		}
		c.explicit = c.startService(p, layers)
		c.isPreferred = lastOf(layers, "profiles") == nil
		c.finish()
		candidates = append(candidates, c)
		if !r.spend(100+len(p.files), c.place) {
			break
		}
	}
	m := r.choose(candidates)
	m.problems = append(p.dotEnv.problems, m.problems...)
	m.Warnings = append(p.dotEnv.Warnings, m.Warnings...)
	unused := maps.Clone(p.vars)
	for _, v := range m.Env {
		delete(unused, v.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		if !m.referenced[name] && !p.dotEnv.referenced[name] {
			m.omit(name, "Compose uses it only for interpolation, and the service does not refer to it")
		}
	}
	return m
}

// readProjectVariables reads the variables for interpolation: those of .env, and then those of the given environment
// files that no service names.
func (m *member) readProjectVariables(p project) {
	read := func(file File) { m.readDotEnv(p.vars, file, nil) }
	name := filepath.Join(m.dir, ".env")
	if _, err := os.Stat(name); !errors.Is(err, fs.ErrNotExist) && len(m.envFilesNamed(name)) == 0 {
		m.readEnvFile(m.readBeside(name, "Compose"), read)
	}
	named := map[string]bool{}
	for _, file := range p.files {
		if services := file.Get("services"); services != nil {
			for _, service := range services.Map {
				for _, entry := range oneOrMany(service.Get("env_file")) {
					named[path.Base(cmp.Or(entry.Text, entry.TextAt("path")))] = true
				}
			}
		}
	}
	for _, file := range m.envFiles {
		if base := filepath.Base(file.Name); base == ".env" || !named[base] {
			m.readEnvFile(file, read)
		}
	}
}

func oneOrMany(n *yamlfile.Node) []*yamlfile.Node {
	switch {
	case n.Is(yamlfile.Null):
		return nil
	case n.Is(yamlfile.List):
		return n.List
	}
	return []*yamlfile.Node{n}
}

// layers returns the definitions of a service in some files, each after those that it extends.
func (m *member) layers(files []*yamlfile.Node, name string) (layers []*yamlfile.Node) {
	for _, file := range files {
		service := file.Get("services", name)
		if service == nil {
			continue
		}
		if service.Tag == "!reset" || service.Tag == "!override" {
			layers = nil
		}
		extends := service.Get("extends")
		base := cmp.Or(extends.TextAt(), extends.TextAt("service"))
		switch {
		case extends == nil:
		case extends.Get("file") != nil, file.Get("services", base) == nil:
			m.problem("%s: sunder follows extends only within a file, not to %s; %s",
				placeOf(extends), printable(cmp.Or(extends.TextAt("file"), base)), giveMerged)
		case m.enter(placeOf(extends)):
			layers = append(layers, m.layers([]*yamlfile.Node{file}, base)...)
			m.leave()
		}
		layers = append(layers, service)
	}
	return layers
}

// valuesOf returns the values of a key in the layers, since the last one that discards those before it.
func valuesOf(layers []*yamlfile.Node, key string) (values []*yamlfile.Node) {
	for _, layer := range layers {
		switch value := layer.Get(key); {
		case value == nil:
		case value.Tag == "!reset":
			values = nil
		case value.Tag == "!override":
			values = []*yamlfile.Node{value}
		default:
			values = append(values, value)
		}
	}
	return values
}

// lastOf returns the value of a key that is replaced, and not merged, or nil.
func lastOf(layers []*yamlfile.Node, key string) *yamlfile.Node {
	values := valuesOf(layers, key)
	if len(values) == 0 {
		return nil
	}
	return values[len(values)-1]
}

// textAt returns the interpolated text of a node, which may be nil.
func (m *member) textAt(p project, n *yamlfile.Node) string {
	return m.interpolate(Value{Text: n.TextAt(), Place: m.place}, p.vars).Text
}

// startService follows a service's command, and reports whether that names a program.
func (m *member) startService(p project, layers []*yamlfile.Node) (explicit bool) {
	m.place = placeOf(layers[0])
	m.Image = m.textAt(p, lastOf(layers, "image"))
	m.WorkDir = m.textAt(p, lastOf(layers, "working_dir"))
	env := m.serviceVariables(p, layers)
	for _, section := range [][2]string{{"configs", "/"}, {"secrets", "/run/secrets"}} {
		for _, list := range valuesOf(layers, section[0]) {
			for _, entry := range oneOrMany(list) {
				m.mountConfig(p, section[0], section[1], entry)
			}
		}
	}
	for _, list := range valuesOf(layers, "volumes") {
		for _, entry := range oneOrMany(list) {
			m.mountServiceVolume(p, entry)
		}
	}
	for _, key := range []string{"build", "volumes_from"} {
		if n := lastOf(layers, key); n != nil {
			m.warn("%s: sunder does not follow %s; if it adds settings, write them into the service", placeOf(n), key)
		}
	}
	words := func(key string) []Value {
		n := lastOf(layers, key)
		if n.Is(yamlfile.Null) {
			return nil
		}
		words := []Value{} // even an empty entrypoint replaces the image's
		if n.Is(yamlfile.Scalar) {
			return append(words, m.splitCommand(m.interpolate(valueOf(n), p.vars))...)
		}
		for _, word := range m.list(&yamlfile.Node{Map: map[string]*yamlfile.Node{key: n}}, key, yamlfile.Scalar) {
			words = append(words, m.interpolate(valueOf(word), p.vars))
		}
		return words
	}
	return m.startContainer(words("entrypoint"), words("command"), env, true)
}

var (
	// commandToken matches the quoted parts, the escapes and the operators of a command.
	commandToken   = regexp.MustCompile(`(?s)'[^']*'|"(?:\\.|[^"\\])*"|\\.|[;&|<>]`)
	commandEscapes = strings.NewReplacer(`\\`, `\\`, `\n`, "\\\n", `\t`, "\\\t")
)

// splitCommand splits a command that is one text. Compose is no shell: outside single quotes, a backslash protects any
// character, so it does not join lines.
func (m *member) splitCommand(v Value) []Value {
	hasOperator := false
	v.Text = commandToken.ReplaceAllStringFunc(v.Text, func(token string) string {
		switch {
		case len(token) == 1:
			hasOperator = true
		case token[0] == '\'':
			return strings.ReplaceAll(token, `\`, `\\`)
		}
		return commandEscapes.Replace(token)
	})
	words, closed := splitSystemd(v, false) // the same rules are left
	switch {
	case !closed:
		m.problem("%s: a quote or an escape is not closed", v.Place)
	case hasOperator:
		m.problem("%s: Compose would end the command at ; & | < or >; put a script into sh -c, in quotes", v.Place)
	}
	return words
}

// serviceVariables returns a service's environment over its env_file. The files can refer to the former.
func (m *member) serviceVariables(p project, layers []*yamlfile.Node) environment {
	own := environment{}
	for _, n := range valuesOf(layers, "environment") {
		m.readServiceEnvironment(p, n, own)
	}
	visible := m.clone(own)
	maps.DeleteFunc(visible, func(_ string, v variable) bool { return v.external })
	maps.Copy(visible, m.clone(p.vars))

	var names []string // a repeated file keeps its first position, and its last options
	entries := map[string]*yamlfile.Node{}
	for _, list := range valuesOf(layers, "env_file") {
		for _, entry := range oneOrMany(list) {
			name := m.interpolate(valueOf(cmp.Or(entry.Get("path"), entry)), p.vars).Text
			if entries[name] == nil {
				names = append(names, name)
			}
			entries[name] = entry
		}
	}
	env := environment{}
	for _, name := range names {
		m.readServiceEnvFile(name, entries[name], env, visible)
	}
	for _, name := range slices.Sorted(maps.Keys(own)) {
		m.set(env, name, own[name])
	}
	return env
}

func (m *member) readServiceEnvironment(p project, n *yamlfile.Node, env environment) {
	const expected = "%s: environment: expected a mapping of names to texts, or a list of NAME=VALUE"
	if n.Is(yamlfile.Scalar) {
		m.problem(expected, placeOf(n))
	}
	for _, entry := range n.List {
		if !entry.Is(yamlfile.Scalar) {
			m.problem(expected, placeOf(entry))
			continue
		}
		m.assignOrInherit(env, m.interpolate(valueOf(entry), p.vars), p.vars)
	}
	for _, name := range slices.Sorted(maps.Keys(n.Map)) {
		switch value := n.Map[name]; {
		case value.Tag == "!reset":
			m.unset(env, name, "a later file resets it")
		case value.Is(yamlfile.Null):
			m.assignOrInherit(env, Value{Text: name, Place: placeOf(value)}, p.vars)
		case value.Is(yamlfile.Scalar):
			m.set(env, name, variable{Value: m.interpolate(valueOf(value), p.vars)})
		default:
			m.problem(expected, placeOf(value))
		}
	}
}

func (m *member) readServiceEnvFile(name string, entry *yamlfile.Node, env, visible environment) {
	read := func(file File) { m.readDotEnv(env, file, visible) }
	if entry.TextAt("format") == "raw" {
		read = func(file File) { m.readDockerEnvFile(env, file, visible) }
	}
	name = m.inProject(name)
	if given := m.envFilesNamed(name); len(given) > 0 {
		exact := slices.IndexFunc(given, func(f File) bool { return filepath.Clean(f.Name) == name })
		m.readEnvFile(given[max(exact, 0)], read)
		return
	}
	if !m.spend(1000, m.place) {
		return
	}
	switch text, err := readNamedFile(name); {
	case err == nil:
		m.warn("the service's env_file %s was read from this machine", printable(name))
		m.readEnvFile(File{name, text}, read)
	case errors.Is(err, fs.ErrNotExist) && entry.TextAt("required") == "false":
		m.lack("the service's env_file %s is not on this machine; add a copy with --server-config", printable(name))
	default:
		m.problem("%s: env_file: %w; add a copy of the same name with --server-config", placeOf(entry), err)
	}
}

func (m *member) mountServiceVolume(p project, volume *yamlfile.Node) {
	target := m.textAt(p, volume.Get("target"))
	switch source := volume.Get("source"); {
	case volume.Is(yamlfile.Scalar):
		m.mountVolume(m.interpolate(valueOf(volume), p.vars))
	case source != nil && volume.TextAt("type") != "volume":
		m.mountHostPath(m.interpolate(valueOf(source), p.vars), target)
	case source != nil:
		m.mountUnread("the volume "+printable(source.Text), placeOf(source), target)
	}
}

// mountConfig mounts an entry of the section configs or secrets, by default in a directory.
func (m *member) mountConfig(p project, section, dir string, entry *yamlfile.Node) {
	name := cmp.Or(entry.Text, entry.TextAt("source"))
	target := path.Clean(cmp.Or(m.textAt(p, entry.Get("target")), name))
	if !path.IsAbs(target) {
		target = path.Join(dir, target)
	}
	m.mountUnread("the "+strings.TrimSuffix(section, "s")+" "+printable(name), placeOf(entry), target)
	m.spend(len(p.files), m.place)
	for _, file := range p.files {
		if source := file.Get(section, name, "file"); source != nil {
			m.mountHostPath(m.interpolate(valueOf(source), p.vars), target)
		}
		content := file.Get(section, name, "content")
		if content == nil {
			continue
		}
		if text := m.interpolate(valueOf(content), p.vars); text.Unknown == "" {
			delete(m.Unread, target)
			m.Mounted[target] = File{fmt.Sprintf("%s (%s)", text.Place, printable(name)), text.Text}
		} else {
			delete(m.Mounted, target) // the gap matters only if the server reads this file
			m.mountUnread("the config "+printable(name)+" (which needs "+text.Unknown+" in .env)", text.Place, target)
		}
	}
}
