package forms

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/kballard/go-shellquote"
)

// A variable is a value, and the place where it was set.
type variable struct{ value, place string }

var (
	// assignment matches a line of an environment file. Quotes and backslashes continue it on the next line.
	assignment = regexp.MustCompile(`^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=` +
		`((?s:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^"'\\\n])*?)(?:[ \t]+#.*)?(?:\n|$)`)
	// reference matches $NAME, ${NAME} and Kubernetes's $(NAME).
	reference = regexp.MustCompile(`\$(\w+|\{\w+\}|\(\w+\))`)
)

// environment reads a file of assignments, as systemd and shells do.
func (r *reader) environment(path, text string) {
	for line := 1; text != ""; {
		first, rest, _ := strings.Cut(text, "\n")
		first = strings.TrimSpace(first)
		if m := assignment.FindStringSubmatch(text); m != nil {
			words, _ := shellquote.Split(m[2]) // the pattern admits only closed quotes
			r.variables[m[1]] = variable{r.expand(strings.Join(words, " ")), fmt.Sprintf("%s:%d", path, line)}
			line, text = line+strings.Count(m[0], "\n"), text[len(m[0]):]
			continue
		}
		if first != "" && first[0] != '#' && first[0] != ';' {
			r.problem("%s:%d: expected NAME=VALUE, with all quotes closed", path, line)
			if strings.ContainsAny(first, `"'`) { // the next lines may be a part of the value
				return
			}
		}
		line, text = line+1, rest
	}
}

// maxExpansion limits the text that references produce, because each line can double it.
const maxExpansion = 1 << 20

// expand replaces the references to variables that the files have set. It never reads sunder's own environment.
func (r *reader) expand(text string) string {
	return reference.ReplaceAllStringFunc(text, func(ref string) string {
		name := strings.Trim(ref, "${}()")
		v, ok := r.variables[name]
		if !ok || r.expansion > maxExpansion {
			return ref
		}
		r.expanded[name] = true
		r.expansion += len(v.value)
		if r.expansion > maxExpansion {
			r.problem("%s: variables expand to more than the limit of %d MiB", v.place, maxExpansion>>20)
		}
		return v.value
	})
}

// fromVariables fills in the environment. Without a command, a variable may have the arguments.
func (r *reader) fromVariables() {
	for _, name := range slices.Sorted(maps.Keys(r.variables)) {
		v := r.variables[name]
		ofServer := strings.HasPrefix(name, r.server.Prefix) || name == "DAEMON_ARGS" // the latter is Debian's
		if strings.HasPrefix(v.value, "--") && r.args == nil && ofServer {
			r.addArgs(v.place, r.split(v.place, v.value))
			r.expanded[name] = true
		}
		r.Env = append(r.Env, Variable{Name: name, Value: valueAt(v.place, v.value), Referenced: r.expanded[name]})
	}
}
