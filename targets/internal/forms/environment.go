package forms

import (
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/kballard/go-shellquote"
)

// This file reads environment files. Each owner has its own rules, and those of systemd and Compose are with them.

var (
	variableName = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	// looseAssignment matches a line that a shell or systemd would take. Quotes and backslashes continue it.
	looseAssignment = regexp.MustCompile(`^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=` +
		`((?s:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^"'\\\n])*?)(?:[ \t]+#.*)?(?:\n|$)`)
	// looseReference matches $NAME, ${NAME}, ${NAME:-default}, Kubernetes's $(NAME), and what only a shell can expand.
	looseReference = regexp.MustCompile("\\$(\\w+|\\{[^{}]*\\}|\\([^()]*\\)+)|`[^`]*`")
	heading        = regexp.MustCompile(`^\[[^\]]*\]$`)
)

// inherit begins an environment with some files that nothing refers to.
func (m *member) inherit(env environment, files []File) {
	for _, file := range files {
		m.readEnvFile(file, func(file File) { m.readLooseEnvFile(env, file) })
	}
}

func (m *member) readEnvFile(file File, read func(File)) {
	m.used[file.Name] = true
	if m.spend(len(file.Text), file.Name) {
		read(file)
	}
}

// readEnvFileAt reads the given files that stand for one at a path: those of the same name, or else those that stand
// for no other yet. It reports whether there were any.
func (m *member) readEnvFileAt(name string, read func(File)) bool {
	files := m.standIns[name]
	if len(files) == 0 {
		files = m.envFilesNamed(name)
	}
	if len(files) == 0 {
		files = m.unusedEnvFiles()
	}
	m.standIns[name] = files
	for _, file := range files {
		m.readEnvFile(file, read)
	}
	return len(files) > 0
}

func (m *member) envFilesNamed(name string) []File {
	return slices.DeleteFunc(slices.Clone(m.envFiles), func(f File) bool {
		return filepath.Base(f.Name) != path.Base(name)
	})
}

func (m *member) unusedEnvFiles() []File {
	return slices.DeleteFunc(slices.Clone(m.envFiles), func(f File) bool { return m.used[f.Name] })
}

func isBlankOrComment(line string) bool {
	line = strings.TrimSpace(line)
	return line == "" || line[0] == '#' || line[0] == ';'
}

// readLooseEnvFile reads a file whose owner is not known. It accepts what either systemd or a shell would.
func (m *member) readLooseEnvFile(env environment, file File) {
	for line, text := 1, file.Text; text != ""; {
		place := fmt.Sprintf("%s:%d", file.Name, line)
		if match := looseAssignment.FindStringSubmatch(text); match != nil {
			words, _ := shellquote.Split(strings.ReplaceAll(match[2], "\\\n", "")) // the pattern admits only closed quotes
			assignments := []string{match[1] + "=" + strings.Join(words, " ")}
			isExport := strings.Fields(match[0])[0] == "export"
			if isExport && len(words) > 1 && !slices.ContainsFunc(words[1:], isNoAssignment) {
				assignments = append([]string{match[1] + "=" + words[0]}, words[1:]...)
			}
			for _, assignment := range assignments {
				name, value, _ := strings.Cut(assignment, "=")
				m.set(env, name, variable{Value: m.expandLoosely(Value{Text: value, Place: place}, env)})
			}
			line += strings.Count(match[0], "\n")
			text = text[len(match[0]):]
			continue
		}
		first, rest, _ := strings.Cut(text, "\n")
		if !isBlankOrComment(first) && !heading.MatchString(strings.TrimSpace(first)) {
			m.problem("%s: expected NAME=VALUE, with all quotes closed", place)
			if strings.ContainsAny(first, `"'`) { // the next lines may be a part of the value
				return
			}
		}
		line, text = line+1, rest
	}
}

func isNoAssignment(word string) bool {
	name, _, hasValue := strings.Cut(word, "=")
	return !hasValue || !variableName.MatchString(name)
}

func (m *member) expandLoosely(v Value, env environment) Value {
	return replace(v, looseReference, func(reference string) Value {
		name, fallback, hasDefault := strings.Cut(strings.Trim(reference, "${}()"), ":-")
		_, isSet := env[name]
		isCommand := reference[0] == '`' || reference[1] == '(' && !isSet
		if isCommand || !variableName.MatchString(name) {
			return unknown("an expression of the shell", v.Place)
		}
		value, _ := m.lookup(env, name, v.Place)
		if hasDefault && (!isSet || value.Text == "") && !strings.Contains(fallback, "$") {
			return Value{Text: fallback}
		}
		return value
	})
}

// replace returns a value with each match of a pattern replaced.
func replace(v Value, pattern *regexp.Regexp, with func(match string) Value) Value {
	var b builder
	end := 0
	for _, at := range pattern.FindAllStringIndex(v.Text, -1) {
		b.add(v.with(v.Text[end:at[0]]))
		b.add(with(v.Text[at[0]:at[1]]))
		end = at[1]
	}
	b.add(v.with(v.Text[end:]))
	return b.value(v.Place)
}

// splitWords splits a text at blanks outside quotes, and expands nothing.
func (m *member) splitWords(v Value) (words []Value) {
	texts, err := shellquote.Split(v.Text)
	if err != nil {
		m.problem("%s: a quote or an escape is not closed", v.Place)
	}
	for _, text := range texts {
		words = append(words, v.with(text))
	}
	return words
}

// readDockerEnvFile reads a file as docker run does, for which quotes and comments are parts of a value.
func (m *member) readDockerEnvFile(env environment, file File, host environment) {
	for i, line := range strings.Split(file.Text, "\n") {
		word := Value{Text: strings.TrimLeft(line, " \t"), Place: fmt.Sprintf("%s:%d", file.Name, i+1)}
		switch name, _, _ := strings.Cut(word.Text, "="); {
		case word.Text == "", word.Text[0] == '#':
		case name == "", strings.ContainsAny(name, " \t"):
			m.problem("%s: Docker refuses a variable without a name, or with blanks in it", word.Place)
		default:
			m.assignOrInherit(env, word, host)
		}
	}
}
