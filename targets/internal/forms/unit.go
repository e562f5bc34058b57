package forms

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"

	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// This file reads systemd's units by the rules of systemd.service(5), systemd.exec(5) and systemd.syntax(7).

// A service is what a unit and its drop-ins say about the start of a process.
type service struct {
	command, unset, passed []Value
	before                 []Value // the commands of ExecStartPre
	envFiles               []string
}

// startUnit follows the command of the given unit.
func (m *member) startUnit(env environment, inherited []File) {
	// systemd reads the unit first, and then its drop-ins by name.
	order := func(file File) string {
		if filepath.Ext(file.Name) != ".conf" {
			return ""
		}
		return filepath.Base(file.Name)
	}
	var s service
	for _, file := range slices.SortedStableFunc(slices.Values(m.withDropIns()), func(a, b File) int {
		return cmp.Compare(order(a), order(b))
	}) {
		m.readUnit(file, &s, env)
	}
	for _, name := range s.passed {
		if _, ok := env[name.Text]; !ok {
			m.assignOrInherit(env, name, nil)
		}
	}
	m.inherit(env, inherited)
	m.readUnitEnvFiles(s.envFiles, env)
	for _, word := range s.unset {
		if name, value, hasValue := strings.Cut(word.Text, "="); !hasValue || env[name].Text == value {
			m.unset(env, name, "the unit's UnsetEnvironment removes it")
		}
	}
	if len(s.command) == 0 {
		m.startWithoutCommand(env)
		return
	}
	argv := m.expandCommand(s.command, env)
	m.run(argv, env, true)

	readsFiles := len(s.envFiles) > 0 || strings.Contains(join(argv, " ", "").Text, "-config")
	for _, command := range s.before {
		if readsFiles && !writesNoSettings.MatchString(command.Text) {
			m.warn("%s: ExecStartPre is not followed; if it writes settings, give the files that result", command.Place)
		}
	}
}

// writesNoSettings matches the usual commands that prepare a start.
var writesNoSettings = regexp.MustCompile(
	`^[-+!:@]*(\S*/)?(chgrp|chmod|chown|ionice|mkdir|rm|setcap|sleep|test|touch|\w+ (kill|pull|rm|stop|validate))\s`)

// readUnit reads a unit or one of its drop-ins. An empty value resets an option.
func (m *member) readUnit(file File, s *service, env environment) {
	options, err := unit.DeserializeOptions(strings.NewReader(commentLine.ReplaceAllString(file.Text, "")))
	if err != nil { // it may quote a line
		m.problem("%s: expected a systemd unit: [Section] and Name=value, in lines of less than %d bytes",
			file.Name, unit.SYSTEMD_LINE_MAX)
		return
	}
	for _, o := range options {
		value := Value{Text: strings.TrimSpace(strings.ReplaceAll(o.Value, "\\\n", " ")), Place: file.Name}
		extend := func(list []Value) []Value {
			if value.Text == "" {
				return nil
			}
			return append(list, m.unitWords(o.Name, value)...)
		}
		switch {
		case strings.HasPrefix(o.Name, "-"):
			m.problem("%s: systemd would ignore a flag, because the line before it does not end with a backslash", file.Name)
		case o.Section != "Service" && o.Name == "Environment":
			for _, word := range m.unitWords(o.Name, value) {
				if name, _, ok := strings.Cut(word.Text, "="); ok {
					m.omit(name, "systemd ignores Environment outside the section Service")
				}
			}
		case o.Section != "Service":
		case o.Name == "ExecStart" && value.Text != "" && len(s.command) > 0:
			m.problem("%s: %s already has a command; give the files of one member, and reset ExecStart in a drop-in",
				file.Name, m.place)
		case o.Name == "ExecStart":
			m.place = file.Name
			s.command = extend(nil)
		case o.Name == "ExecStartPre" && value.Text == "":
			s.before = nil
		case o.Name == "ExecStartPre":
			s.before = append(s.before, value)
		case o.Name == "UnsetEnvironment":
			s.unset = extend(s.unset)
		case o.Name == "PassEnvironment":
			s.passed = extend(s.passed)
		case o.Name == "EnvironmentFile" && value.Text == "":
			s.envFiles = nil
		case o.Name == "EnvironmentFile":
			s.envFiles = append(s.envFiles, m.expandSpecifiers(value).Text)
		case o.Name == "Environment" && value.Text == "":
			m.drop(env, "an empty Environment resets it")
		case o.Name == "Environment":
			for _, word := range m.unitWords(o.Name, m.beforeUnknownEscape(value)) {
				if name, text, ok := strings.Cut(word.Text, "="); ok && variableName.MatchString(name) {
					m.set(env, name, variable{Value: word.with(text)})
				} else {
					m.problem("%s: Environment: expected NAME=VALUE; put quotes around one that has blanks", file.Name)
				}
			}
		case strings.HasPrefix(o.Name, m.server.Prefix) && variableName.MatchString(o.Name):
			m.omit(o.Name, "systemd ignores a variable that is not in Environment")
		}
	}
}

// unitWords returns the words of an option.
func (m *member) unitWords(option string, v Value) []Value {
	words, closed := splitSystemd(v, true)
	if !closed {
		m.problem("%s: %s: a quote or an escape is not closed", v.Place, option)
	}
	for i, word := range words {
		words[i] = m.expandSpecifiers(word)
	}
	return words
}

// unitWord matches a word of an option, with its quotes and escapes.
var unitWord = regexp.MustCompile(`(?s)(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\\.|\S)+`)

// beforeUnknownEscape returns the words of Environment that systemd keeps: those before one with an unknown escape.
func (m *member) beforeUnknownEscape(v Value) Value {
	for _, at := range unitWord.FindAllStringIndex(v.Text, -1) {
		for text := v.Text[at[0]:at[1]]; len(text) > 1; {
			if text[0] != '\\' {
				text = text[1:]
				continue
			}
			escaped, rest := unescape(text)
			if escaped == text[:2] {
				m.warn("%s: systemd ignores the rest of an Environment line from a word with an unknown escape; "+
					"double the backslash", v.Place)
				return v.with(v.Text[:at[0]])
			}
			text = rest
		}
	}
	return v
}

var specifier = regexp.MustCompile(`%[%A-Za-z0-9]`)

func (m *member) expandSpecifiers(v Value) Value {
	return replace(v, specifier, func(match string) Value {
		name := strings.TrimSuffix(filepath.Base(cmp.Or(m.unitPath(), m.server.Program)), ".service")
		prefix, _, _ := strings.Cut(name, "@")
		switch {
		case match == "%%":
			return Value{Text: "%"}
		case match == "%p":
			return Value{Text: prefix}
		case match == "%N" && !strings.HasSuffix(name, "@"):
			return Value{Text: name}
		}
		return unknown("a % specifier of systemd", v.Place)
	})
}

// splitSystemd splits a text at blanks outside quotes. A backslash begins an escape as in C if cEscapes is set, and
// otherwise protects the next character.
func splitSystemd(v Value, cEscapes bool) (words []Value, closed bool) {
	var word []byte
	var quote byte
	inWord := false
	for text := v.Text; text != ""; {
		c, rest := text[0], text[1:]
		switch {
		case c == '\\' && rest == "":
			return words, false
		case c == '\\' && cEscapes:
			var escaped string
			escaped, rest = unescape(text)
			word = append(word, escaped...)
		case c == '\\':
			word, rest = append(word, rest[0]), rest[1:]
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && strings.IndexByte(" \t\n", c) >= 0:
			if inWord {
				words = append(words, v.with(string(word)))
			}
			word, inWord, text = nil, false, rest
			continue
		default:
			word = append(word, c)
		}
		inWord, text = true, rest
	}
	if inWord {
		words = append(words, v.with(string(word)))
	}
	return words, quote == 0
}

// unescape decodes the escape at the start of a text of at least two bytes. An unknown one stays as it is.
func unescape(text string) (escaped, rest string) {
	switch text[1] {
	case 's':
		return " ", text[2:]
	case '"', '\'':
		return text[1:2], text[2:]
	}
	r, multibyte, rest, err := strconv.UnquoteChar(text, 0)
	switch {
	case err != nil:
		return text[:2], text[2:]
	case multibyte:
		return string(r), rest
	}
	return string([]byte{byte(r)}), rest
}

var bracedReference = regexp.MustCompile(`\$(\$|\{\w+\})`)

// expandCommand applies the prefixes of ExecStart, and replaces its variables. $NAME is replaced only as a whole word,
// by any number of words. ${NAME} is replaced anywhere, and never split.
func (m *member) expandCommand(words []Value, env environment) (argv []Value) {
	program := strings.TrimLeft(words[0].Text, "@-:+!")
	prefixes := strings.TrimSuffix(words[0].Text, program)
	argv = []Value{words[0].with(program)}
	words = words[1:]
	if strings.Contains(prefixes, "@") && len(words) > 0 { // the next word is only the name of the process
		words = words[1:]
	}
	if strings.Contains(prefixes, ":") {
		return append(argv, words...)
	}
	expand := func(word Value) Value {
		return replace(word, bracedReference, func(match string) Value {
			if match == "$$" {
				return Value{Text: "$"}
			}
			value, _ := m.lookup(env, strings.Trim(match, "${}"), word.Place)
			return value
		})
	}
	argv[0] = expand(argv[0])
	for _, word := range words {
		name, isReference := strings.CutPrefix(word.Text, "$")
		if !isReference || !variableName.MatchString(name) {
			argv = append(argv, expand(word))
		} else if value, ok := m.lookup(env, name, word.Place); ok {
			split, _ := splitSystemd(value, false) // systemd tolerates an open quote here
			argv = append(argv, split...)
		} else {
			argv = append(argv, m.unsetWord(argv, name, word.Place)...)
		}
	}
	return argv
}

// readUnitEnvFiles reads the environment files that a unit names, unless the user gave some in their place.
func (m *member) readUnitEnvFiles(names []string, env environment) {
	if given := len(m.envFiles); given > 0 && len(names) > 0 {
		if given < len(names) {
			m.lack("the unit names %d environment files, but only the %d that you gave are read", len(names), given)
		}
		if len(names) == 1 {
			m.standIns[strings.TrimPrefix(names[0], "-")] = m.envFiles
		}
		for _, file := range inOrderOf(names, m.envFiles) {
			m.readEnvFile(file, func(file File) { m.readSystemdEnvFile(env, file) })
		}
		return
	}
	for _, name := range names {
		path, optional := strings.CutPrefix(name, "-")
		if !m.spend(1000, m.place) {
			return
		}
		switch text, err := readNamedFile(path); {
		case err == nil:
			m.warn("the unit's EnvironmentFile %s was read from this machine", printable(path))
			m.standIns[path] = []File{{path, text}}
			m.readEnvFile(File{path, text}, func(file File) { m.readSystemdEnvFile(env, file) })
		case optional && errors.Is(err, fs.ErrNotExist):
			m.lack("the unit's EnvironmentFile %s is not on this machine; add a copy with --server-config", printable(path))
		default:
			m.problem("EnvironmentFile: %w; add a copy with another --server-config", err)
		}
	}
}

// inOrderOf sorts files as a list of paths has them, if each has the name of one of those.
func inOrderOf(paths []string, files []File) []File {
	index := func(file File) int {
		return slices.IndexFunc(paths, func(path string) bool { return filepath.Base(path) == filepath.Base(file.Name) })
	}
	if slices.ContainsFunc(files, func(file File) bool { return index(file) < 0 }) {
		return files
	}
	return slices.SortedStableFunc(slices.Values(files), func(a, b File) int { return index(a) - index(b) })
}

// readNamedFile reads a file that another file names. A pipe or a device might never end.
func readNamedFile(path string) (string, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && !sameFile(path, os.DevNull) {
		return "", fmt.Errorf("%s is not a regular file", printable(path))
	}
	return yamlfile.ReadText(path)
}

// continuedLines matches a line, and those that backslashes join to it.
var continuedLines = regexp.MustCompile(`^(?s:\\.|[^\n])*\n?`)

// readSystemdEnvFile reads an EnvironmentFile. systemd expands nothing in it, and knows comments only as whole lines.
func (m *member) readSystemdEnvFile(env environment, file File) {
	for line, text := 1, file.Text; text != ""; {
		place := fmt.Sprintf("%s:%d", file.Name, line)
		first, rest, _ := strings.Cut(text, "\n")
		key, _, isAssignment := strings.Cut(first, "=")
		switch name := strings.TrimSpace(key); {
		case isBlankOrComment(first):
			rest = text[len(continuedLines.FindString(text)):]
			if strings.Contains(commentLine.ReplaceAllString(text[:len(text)-len(rest)], ""), "=") {
				m.warn("%s: the next line is not tested, because systemd before 254 joins it to this comment; "+
					"remove the backslash", place)
			}
		case heading.MatchString(strings.TrimSpace(first)):
		case !isAssignment:
			m.omit(place, "systemd skips a line without an equals sign")
		default:
			var value string
			var closed bool
			value, rest, closed = cutSystemdValue(text[len(key)+1:])
			switch words := strings.Fields(name); {
			case !closed:
				m.problem("%s: a quote is not closed", place)
			case variableName.MatchString(name):
				m.set(env, name, variable{Text: value, Place: place})
			case len(words) == 2 && words[0] == "export" && variableName.MatchString(words[1]):
				m.omit(words[1], "systemd skips a line that begins with export")
			default:
				m.omit(place, "systemd skips a line that does not begin with the name of a variable")
			}
		}
		line += strings.Count(text[:len(text)-len(rest)], "\n")
		text = rest
	}
}

// cutSystemdValue returns the value at the start of a text, and the lines after it. Quotes count only until the first
// character outside them.
func cutSystemdValue(text string) (value, rest string, closed bool) {
	var b []byte
	var quote byte
	isBare := false
	kept := 0 // the length without the blanks at the end
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case quote != 0 && c == quote:
			quote = 0
		case c == '\\' && quote != '\'' && i+1 < len(text):
			i++
			if quote == '"' && strings.IndexByte("\"\\`$\n", text[i]) < 0 {
				b = append(b, c)
			}
			if text[i] != '\n' {
				b = append(b, text[i])
			}
			isBare = isBare || quote == 0
		case quote != 0:
			b = append(b, c)
		case c == '\n':
			return string(b[:kept]), text[i+1:], true
		case c == ' ' || c == '\t':
			if isBare {
				b = append(b, c)
			}
			continue
		case !isBare && (c == '"' || c == '\''):
			quote = c
		default:
			b = append(b, c)
			isBare = true
		}
		kept = len(b)
	}
	return string(b[:kept]), "", quote == 0
}
