package forms

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// A member is the reading of one unit, container or service, which may turn out not to start the server.
type member struct {
	*reader
	Launch
	problems []error
	// place is where its command is. For one of several, name is such as "service etcd1".
	place, name string
	// calls are the places that start the server, and otherCalls those that run its program for another purpose.
	calls, otherCalls []call
	// lost says why a variable of the files would not reach the server, in case it does not.
	lost       map[string]string
	referenced map[string]bool
	// used has the names of the given files that were read, and running those of the scripts that are being read.
	used, running map[string]bool
	// standIns has the files that were read for an environment file, by its path in the deployment.
	standIns map[string][]File
	// guessed says that an unknown program was taken for a wrapper.
	guessed bool
	// hasPastedSpace says that a word of some command has a no-break space, which may have hidden the server.
	hasPastedSpace bool
	// gaps are warnings about what the files lack. They matter only if the server starts after them.
	gaps      []string
	mentioned map[string]bool
	depth     int
}

// A call is one start of the program.
type call struct {
	args  []Value
	env   environment
	gaps  []string
	place string
}

// A variable is one of an environment, or of a shell.
type variable struct {
	Value
	external bool
	// local says that a shell does not export it, and unset that it is only marked for export.
	local, unset bool
	// list has the elements of an array.
	list []Value
}

type environment map[string]variable

func (r *reader) newMember() *member {
	return &member{
		reader: r,
		Launch: Launch{
			Mounted: map[string]File{}, Unread: map[string]Mount{},
			HostPaths: r.hostPaths, Private: r.private, Own: r.own,
		},
		lost:       map[string]string{},
		referenced: map[string]bool{},
		used:       map[string]bool{},
		running:    map[string]bool{},
		standIns:   map[string][]File{},
		mentioned:  map[string]bool{},
	}
}

// isNew keeps a message from being repeated, as for each round of a loop.
func (m *member) isNew(message string) bool {
	reported := m.mentioned[message]
	m.mentioned[message] = true
	return !reported
}

func (m *member) problem(format string, args ...any) {
	if err := fmt.Errorf(format, args...); m.isNew(err.Error()) {
		m.problems = append(m.problems, err)
	}
}

func (m *member) warn(format string, args ...any) {
	if warning := fmt.Sprintf(format, args...); m.isNew(warning) {
		m.Warnings = append(m.Warnings, warning)
	}
}

func (m *member) omit(name, reason string) {
	if m.isNew(name + ": " + reason) {
		m.LeftOut = append(m.LeftOut, Omission{printable(name), reason})
	}
}

// lack notes that the files refer to settings that they do not have.
func (m *member) lack(format string, args ...any) {
	if gap := fmt.Sprintf(format, args...); m.isNew("gap: " + gap) {
		m.gaps = append(m.gaps, gap)
	}
}

// set sets a variable, and accounts for the value that it overrides.
func (m *member) set(env environment, name string, v variable) {
	if old, ok := env[name]; ok && old.Text != v.Text {
		m.omit(name, "another value overrides the one at "+old.Place)
	}
	m.spend(1, v.Place)
	env[name] = v
}

// drop removes all variables from an environment.
func (m *member) drop(env environment, reason string) {
	for name := range env {
		m.lost[name] = reason
	}
	clear(env)
}

func (m *member) clone(env environment) environment {
	m.spend(len(env), m.place)
	return maps.Clone(env)
}

// lookup returns the value for a reference. That of a variable which is not set is unknown.
func (m *member) lookup(env environment, name, place string) (_ Value, ok bool) {
	v, ok := env[name]
	if !ok || v.unset {
		return unknown("the variable "+name, place), false
	}
	m.referenced[name] = true
	return m.substitute(v.Value), true
}

var listName = regexp.MustCompile(`(?i)ARGS|OPTS|OPTIONS|FLAGS|PARAMS`)

// unsetWord returns what follows some words for a word that is only a reference to a variable which is not set. That is
// nothing, unless it is the value of a flag, which the machine is then taken to supply.
func (m *member) unsetWord(before []Value, name, place string) []Value {
	if len(before) > 0 && !listName.MatchString(name) && m.awaitsValue(before[len(before)-1].Text) {
		return []Value{unknown("the variable "+name, place)}
	}
	if m.isNew("unset: " + name) {
		m.LeftOut = append(m.LeftOut, Omission{"$" + name, "the files do not set it"})
	}
	return nil
}

func (m *member) awaitsValue(word string) bool {
	isSwitch := m.server.IsSwitch != nil && m.server.IsSwitch(strings.TrimLeft(word, "-"))
	return strings.HasPrefix(word, "-") && !strings.Contains(word, "=") && !isSwitch
}

// enter begins a nested construct, and reports whether it is within the limits. If so, leave must follow.
func (m *member) enter(place string) bool {
	if m.depth >= yamlfile.MaxDepth && m.exceeded == nil {
		m.exceeded = tooDeep(place)
	}
	if !m.spend(1, place) {
		return false
	}
	m.depth++
	return true
}

func (m *member) leave() { m.depth-- }

func tooDeep(place string) error {
	return fmt.Errorf("%s: commands or values are nested more than %d deep", place, yamlfile.MaxDepth)
}

// list returns the elements under a key, which must have a list of a kind if it has anything.
func (m *member) list(parent *yamlfile.Node, key string, of yamlfile.Kind) []*yamlfile.Node {
	n := parent.Get(key)
	if n.Is(yamlfile.Null) {
		return nil
	}
	if !n.Is(yamlfile.List) || slices.ContainsFunc(n.List, func(e *yamlfile.Node) bool { return !e.Is(of) }) {
		elements := map[yamlfile.Kind]string{yamlfile.Scalar: "texts", yamlfile.Mapping: "mappings"}[of]
		m.problem("%s: %s: expected a list of %s", placeOf(n), key, elements)
		return nil
	}
	if !m.spend(len(n.List), placeOf(n)) {
		return nil
	}
	return n.List
}

const noBreakSpace = "%s: a no-break space (U+00A0) does not separate the words of a command; replace it"

// pastedSpace matches an argument that a no-break space has joined to a flag.
var pastedSpace = regexp.MustCompile(`^-[\w-]+\x{a0}|\x{a0}--\w`)

// finish fills in the launch from the calls.
func (m *member) finish() {
	if len(m.calls) == 0 && len(m.otherCalls) != 1 {
		return
	}
	c := m.mergeCalls()
	m.Args = c.args
	for _, arg := range c.args {
		if pastedSpace.MatchString(arg.Text) {
			m.problem(noBreakSpace, arg.Place)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.env)) {
		v := c.env[name]
		m.Env = append(m.Env, Variable{name, v.Value, m.referenced[name], v.external})
	}
	for _, name := range slices.Sorted(maps.Keys(m.lost)) {
		if _, arrives := c.env[name]; !arrives && (!m.referenced[name] || strings.HasPrefix(name, m.server.Prefix)) {
			m.omit(name, m.lost[name])
		}
	}
	for _, gap := range c.gaps {
		m.Incomplete = true
		m.warn("%s", gap)
	}
}

// requireCall refuses a member whose command does not run the program.
func (m *member) requireCall() *member {
	if len(m.calls) == 0 { // what the files lack may be the cause
		for _, gap := range m.gaps {
			m.warn("%s", gap)
		}
	}
	switch {
	case len(m.calls) > 0, len(m.otherCalls) == 1, len(m.problems) > 0:
	case m.hasPastedSpace:
		m.problem(noBreakSpace, m.place)
	default:
		m.problem("%s: the command does not run a program named %s; if a script does, add it with --server-config",
			m.place, strings.TrimSpace(m.server.Program+" "+m.server.Subcommand))
	}
	return m
}

// mergeCalls returns the last call, in which the values that differ in other calls are unknown. Scripts that join a
// cluster if they can, and otherwise found one, have the latter last.
func (m *member) mergeCalls() call {
	if len(m.calls) == 0 {
		return m.otherCalls[0] // the server's target can say best what is wrong with it
	}
	last := m.calls[len(m.calls)-1]
	source := "a choice among the starts of " + m.server.Program + " in the script"
	flags := m.flagsOf(last.args)
	values := flagValues(flags)
	partial, differing := map[string]bool{}, map[string]bool{}
	for _, other := range m.calls[:len(m.calls)-1] {
		if !m.spend(len(last.args)+len(last.env), last.place) {
			break
		}
		otherValues := flagValues(m.flagsOf(other.args))
		for _, name := range differences(values, otherValues) {
			_, inLast := values[name]
			_, inOther := otherValues[name]
			switch isNormal := m.server.PerMember.Has(name); {
			case isNormal && !inLast:
				m.omit(name, "only another start of "+m.server.Program+" in the script has it")
			case isNormal:
			case inLast && inOther:
				differing[name] = true
			default:
				partial[name] = true
			}
		}
		for name, v := range mergeEnvironments(last.env, other.env, source) {
			if !m.server.PerMember.Has(m.settingOf(name)) {
				last.env[name] = v
			} else if _, ok := last.env[name]; !ok {
				m.lost[name] = "only another start of " + m.server.Program + " in the script has it"
			}
		}
		if len(other.gaps) > len(last.gaps) {
			last.gaps = other.gaps
		}
	}
	for _, f := range flags {
		switch value := &f.words[len(f.words)-1]; {
		case !differing[f.name]:
		case f.name == otherArguments:
			partial[f.name] = true
		case len(f.words) == 2:
			*value = unknown(source, value.Place)
		default:
			flag, _, _ := strings.Cut(value.Text, "=")
			*value = Value{flag + "=" + Placeholder, source, value.Place}
		}
	}
	if len(partial) > 0 {
		m.problem("%s: the script starts %s in several places, which differ in %s; keep one",
			last.place, m.server.Program, enumerate(slices.Sorted(maps.Keys(partial))))
	}
	return last
}

// mergeEnvironments returns the variables after either of two paths. Those that differ are unknown.
func mergeEnvironments(a, b environment, source string) environment {
	merged := maps.Clone(a)
	maps.Copy(merged, b)
	for name, v := range merged {
		x, inA := a[name]
		y, inB := b[name]
		if inA && inB && x.equal(y) {
			merged[name] = x
			continue
		}
		isLocal := (!inA || x.local) && (!inB || y.local)
		merged[name] = variable{Value: unknown(source, cmp.Or(x.Place, v.Place)), local: isLocal}
	}
	return merged
}

func (v variable) equal(other variable) bool {
	return v.Text == other.Text && v.local == other.local && v.unset == other.unset && sameTexts(v.list, other.list)
}

func sameTexts(a, b []Value) bool {
	return slices.EqualFunc(a, b, func(x, y Value) bool { return x.Text == y.Text })
}
