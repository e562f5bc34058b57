package forms

import (
	"fmt"
	"maps"
	"regexp"
	"strings"
)

// This file expands variables as Compose does, and reads the files that set them.

// composeReference matches what follows a dollar sign: a name, or a brace, a name and an operator or the closing brace.
var composeReference = regexp.MustCompile(`^(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(\}|:?[-+?]))`)

var (
	// dotEnvLine has the groups name, separator, and a value in double quotes, in single quotes or bare.
	dotEnvLine = regexp.MustCompile(`^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*(?:([=:])[ \t]*` +
		`(?:"((?s:\\.|[^"\\])*)"|'((?s:\\.|[^'\\])*)'|([^"'\s].*?)?))??[ \t]*(?:[ \t]#.*)?(?:\n|$)`)
	dotEnvEscapes = strings.NewReplacer(`\n`, "\n", `\r`, "\r", `\t`, "\t", `\\`, `\`, `\"`, `"`, `\$`, `$$`)
)

// interpolate replaces $NAME, ${NAME}, their forms with defaults, and $$. The shell that runs Compose may set a
// variable that the files lack, so one without a default is unknown.
func (m *member) interpolate(v Value, vars environment) Value {
	if !m.spend(len(v.Text), v.Place) || !m.enter(v.Place) {
		return Value{}
	}
	defer m.leave()
	var b builder
	for text := v.Text; text != ""; {
		before, rest, found := strings.Cut(text, "$")
		b.WriteString(before)
		match := composeReference.FindStringSubmatch(rest)
		switch {
		case !found:
		case match == nil && strings.HasPrefix(rest, "{"):
			m.problem("%s: Compose cannot interpolate an expression here; write $$ for a dollar sign", v.Place)
		case match == nil:
			b.WriteByte('$')
			rest = strings.TrimPrefix(rest, "$")
		default:
			rest = rest[len(match[0]):]
			value, isSet := m.lookup(vars, match[1]+match[2], v.Place)
			if op := match[3]; op != "" && op != "}" {
				var operand string
				var closed bool
				if operand, rest, closed = cutAtBrace(rest); !closed {
					m.problem("%s: a brace after a dollar sign is not closed", v.Place)
				}
				isAbsent := !isSet || op[0] == ':' && value.Text == ""
				switch op = strings.TrimPrefix(op, ":"); {
				case op == "-" && isAbsent, op == "+" && !isAbsent:
					value = m.interpolate(v.with(operand), vars)
				case op == "+":
					value = Value{}
				case op == "?" && isAbsent && isSet:
					m.problem("%s: Compose does not start, because the required variable %s is empty", v.Place, match[2])
				}
			}
			b.add(value)
		}
		text = rest
	}
	return b.value(v.Place)
}

// cutAtBrace cuts a text at the brace that closes one before it.
func cutAtBrace(text string) (inside, rest string, found bool) {
	depth := 0
	for i := range len(text) {
		switch {
		case text[i] == '{':
			depth++
		case text[i] == '}' && depth == 0:
			return text[:i], text[i+1:], true
		case text[i] == '}':
			depth--
		}
	}
	return "", "", false
}

// readDotEnv reads an environment file as Compose does. References see the project's variables, and then its own.
func (m *member) readDotEnv(env environment, file File, project environment) {
	visible := m.clone(env)
	maps.Copy(visible, m.clone(project))
	for line, text := 1, file.Text; text != ""; {
		place := fmt.Sprintf("%s:%d", file.Name, line)
		first, rest, _ := strings.Cut(text, "\n")
		if first = strings.TrimSpace(first); first == "" || first[0] == '#' {
			line, text = line+1, rest
			continue
		}
		match := dotEnvLine.FindStringSubmatch(text)
		if match == nil {
			m.problem("%s: expected NAME=VALUE, with all quotes closed", place)
			return
		}
		name := match[1]
		switch value := (Value{Place: place}); {
		case match[2] == "":
			m.assignOrInherit(env, value.with(name), project)
		case match[4] != "":
			m.set(env, name, variable{Value: value.with(strings.ReplaceAll(match[4], `\'`, `'`))})
		default:
			value = m.interpolate(value.with(dotEnvEscapes.Replace(match[3])+match[5]), visible)
			m.set(env, name, variable{Value: value})
		}
		if _, ok := project[name]; !ok {
			visible[name] = env[name]
		}
		line += strings.Count(match[0], "\n")
		text = text[len(match[0]):]
	}
}
