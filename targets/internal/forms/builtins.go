package forms

import (
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// This file has the commands of a script that change its variables, its course or the server's files.

// builtin follows a command of the shell itself, and reports whether it is one.
func (s *shell) builtin(name Value, args []Value) bool {
	switch name.Text {
	case "exec":
		s.exec(args)
	case "command":
		if len(args) > 0 && !strings.HasPrefix(args[0].Text, "-") {
			s.external(args)
		}
	case "exit":
		s.ended = true
	case "return":
		s.returns = append(s.returns, s.fork())
		s.ended = true
	case "break", "continue":
		s.breaks = append(s.breaks, s.fork())
		s.ended = true
	case "set":
		s.setOptions(args)
	case "shift":
		s.shift(args, name.Place)
	case "unset":
		for _, arg := range args {
			s.unset(s.vars, arg.Text, "the script unsets it")
		}
	case "read", "mapfile", "readarray", "getopts":
		s.forget(args, "the command "+name.Text)
	case "printf":
		if len(args) > 1 && args[0].Text == "-v" {
			s.forget(args[1:2], "the command printf")
		}
	case "eval":
		text := join(args, " ", name.Place)
		if text.Unknown != "" {
			s.lack("%s: the script evaluates text from %s, whose settings are not tested", name.Place, text.Unknown)
		}
		s.runText(text, false)
	case "source", ".":
		if len(args) > 0 {
			s.include(args[0])
		}
	default:
		return false
	}
	return true
}

func (s *shell) exec(args []Value) {
	for ; len(args) > 0 && strings.HasPrefix(args[0].Text, "-"); args = args[1:] {
		if args[0].Text == "-a" && len(args) > 1 {
			args = args[1:]
		} else if strings.Contains(args[0].Text, "c") {
			s.drop(s.vars, "exec clears the environment")
		}
	}
	if len(args) > 0 { // otherwise it only redirects
		s.external(args)
		s.ended = true
	}
}

func (s *shell) setOptions(args []Value) {
	for i := 0; i < len(args); i++ {
		switch word := args[i].Text; {
		case word == "--":
			s.args = args[i+1:]
			return
		case !strings.HasPrefix(word, "-") && !strings.HasPrefix(word, "+"):
			s.args = args[i:]
			return
		default:
			isAll := strings.Contains(word, "a")
			if strings.HasSuffix(word, "o") && i+1 < len(args) {
				i++
				isAll = isAll || args[i].Text == "allexport"
			}
			if isAll {
				s.exportsAll = word[0] == '-'
			}
		}
	}
}

func (s *shell) shift(args []Value, place string) {
	n := 1
	if len(args) > 0 {
		n, _ = strconv.Atoi(args[0].Text)
	}
	switch {
	case len(s.args) == 0, len(s.args) == 1 && s.args[0].Unknown == conditional:
	case len(args) > 0 && args[0].Unknown != "":
		s.args = []Value{unknown(conditional, place)}
	case n > 0 && n <= len(s.args):
		s.args = s.args[n:]
	}
}

// forget makes the variables unknown that some words name.
func (s *shell) forget(words []Value, source string) {
	for _, word := range words {
		if variableName.MatchString(word.Text) {
			s.store(word.Text, variable{Value: unknown(source, word.Place)})
		}
	}
}

// forgetAssigned makes the variables unknown that arithmetic assigns to.
func (s *shell) forgetAssigned(arithmetic syntax.Node) {
	for n := range syntax.Preorder(arithmetic) {
		s.spend(1, s.source.Place)
		var target syntax.ArithmExpr
		switch n := n.(type) {
		case *syntax.UnaryArithm:
			if n.Op == syntax.Inc || n.Op == syntax.Dec {
				target = n.X
			}
		case *syntax.BinaryArithm:
			if op := n.Op.String(); strings.HasSuffix(op, "=") && !slices.Contains([]string{"==", "!=", "<=", ">="}, op) {
				target = n.X
			}
		}
		if word, ok := target.(*syntax.Word); ok {
			s.forget([]Value{{Text: word.Lit(), Place: s.at(word)}}, "arithmetic in the script")
		}
	}
}

// include follows source.
func (s *shell) include(name Value) {
	read := func(file File) {
		s.used[file.Name] = true
		s.body(func() { s.runText(Value{Text: file.Text, Place: file.Name}, true) })
	}
	if file, ok := s.findScript(name.Text); ok {
		read(file)
	} else if !s.readEnvFileAt(name.Text, read) {
		s.lack("%s: the script reads %s, whose settings are tested only if you add it with --server-config",
			name.Place, printable(name.Text))
	}
}

// changeFiles follows the commands with which scripts prepare a mounted file for the server.
func (s *shell) changeFiles(argv []Value) {
	var operands []string
	inPlace := false
	for _, arg := range argv[1:] {
		if !strings.HasPrefix(arg.Text, "-") {
			operands = append(operands, arg.Text)
		} else if strings.HasPrefix(arg.Text, "--in-place") || !strings.HasPrefix(arg.Text, "--") {
			inPlace = inPlace || strings.Contains(arg.Text, "i")
		}
	}
	switch program := path.Base(argv[0].Text); {
	case slices.Contains([]string{"cp", "mv", "ln"}, program) && len(operands) > 1:
		last := len(operands) - 1
		for _, from := range operands[:last] {
			s.copyFiles(from, operands[last])
		}
	case program == "sed" && inPlace:
		for _, name := range operands {
			if file, ok := s.Mounted[path.Clean(name)]; ok {
				s.warn("the script edits %s, which is tested as it is before that", file.Name)
			}
		}
	}
}

// copyFiles copies the mounted files that match a pattern, or are in a directory.
func (s *shell) copyFiles(from, to string) {
	if !s.spend(len(s.Mounted), s.source.Place) {
		return
	}
	copies := map[string]File{}
	for name, file := range s.Mounted {
		matches, _ := path.Match(from, name)
		rest, inDirectory := strings.CutPrefix(name, path.Clean(from)+"/")
		isRenamed := name == from && !strings.HasSuffix(to, "/") && path.Ext(to) != "" && path.Ext(to) != ".d"
		switch {
		case isRenamed:
			copies[path.Clean(to)] = file
		case matches:
			copies[path.Join(to, path.Base(name))] = file
		case inDirectory:
			copies[path.Join(to, rest)] = file
		}
	}
	maps.Copy(s.Mounted, copies)
}

// redirect follows the output of a command into a file. Only that of cat with a here-document can be known.
func (s *shell) redirect(statement *syntax.Stmt) {
	for _, r := range statement.Redirs {
		if r.Op != syntax.RdrOut && r.Op != syntax.AppOut {
			continue
		}
		name := path.Clean(s.text(r.Word, false).Text)
		old, existed := s.Mounted[name]
		text, isKnown := s.hereDocument(statement)
		switch {
		case isKnown && r.Op == syntax.RdrOut && (!existed || old.Text == text) && !strings.HasPrefix(name, "/dev/"):
			s.Mounted[name] = File{s.at(statement) + " (" + printable(name) + ")", text}
		case existed, isConfiguration(name):
			delete(s.Mounted, name)
			s.lack("%s: the script writes %s, so its content is not known", s.at(statement), printable(name))
		}
	}
}

func (s *shell) hereDocument(statement *syntax.Stmt) (text string, isKnown bool) {
	c, ok := statement.Cmd.(*syntax.CallExpr)
	i := slices.IndexFunc(statement.Redirs, func(r *syntax.Redirect) bool { return r.Op == syntax.Hdoc && r.Hdoc != nil })
	if !ok || len(c.Args) != 1 || c.Args[0].Lit() != "cat" || i < 0 {
		return "", false
	}
	r := statement.Redirs[i]
	if delimiter := r.Word.Lit(); delimiter == "" || strings.Contains(delimiter, `\`) { // quotes turn expansion off
		text = r.Hdoc.Lit()
	} else {
		text = s.text(r.Hdoc, true).Text
	}
	return text, !strings.Contains(text, Placeholder)
}
