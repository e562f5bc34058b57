package forms

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"runtime"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// This file follows a shell script without running it. It decides no condition: it takes every path, and where paths
// meet, a variable on which they differ becomes unknown.

// A shell is the reading of one script.
type shell struct {
	*member
	state
	source    source
	functions map[string]function
	// breaks and returns are the states in which paths have left the innermost loop and function.
	breaks, returns []state
	// shadowed has the variables that the innermost function hides with its own. It is nil outside functions.
	shadowed map[string]*variable
}

// A state is what is known on one path through a script.
type state struct {
	vars       environment
	args       []Value
	exportsAll bool
	// ended says that the path does not get here.
	ended bool
}

// A source is the text of a script. The lines of a whole file can be named in messages.
type source struct {
	Value
	isFile bool
}

type function struct {
	body   *syntax.Stmt
	source source
}

func (m *member) newShell(args []Value, env environment, exportsAll bool) *shell {
	return &shell{member: m, vars: env, args: args, exportsAll: exportsAll, functions: map[string]function{}}
}

func (s *shell) at(n syntax.Node) string {
	if s.source.isFile {
		return fmt.Sprintf("%s:%d", s.source.Place, n.Pos().Line())
	}
	return s.source.Place
}

var errParserDepth = errors.New("the parser is too deep")

// A shallowReader ends the input once its caller's stack is deep. The parser is recursive, and has no limit of its own.
type shallowReader struct{ io.Reader }

func (r shallowReader) Read(p []byte) (int, error) {
	const framesPerLevel = 50
	if runtime.Callers(framesPerLevel*yamlfile.MaxDepth, make([]uintptr, 1)) > 0 {
		return 0, errParserDepth
	}
	return r.Reader.Read(p)
}

func parseScript(text string) (*syntax.File, error) {
	parse := func(text string) (*syntax.File, error) {
		return syntax.NewParser(syntax.KeepComments(true)).Parse(shallowReader{strings.NewReader(text)}, "")
	}
	file, err := parse(text)
	if err != nil {
		return nil, err
	}
	// The parser continues a command after a comment that ends with a backslash, but shells do not.
	plain := []byte(text)
	for n := range syntax.Preorder(file) {
		if c, ok := n.(*syntax.Comment); ok && strings.HasSuffix(c.Text, "\\\n") {
			start := int(c.Hash.Offset())
			if i := strings.Index(text[start:], "\\\n"); i >= 0 {
				plain[start+i] = ' '
			}
		}
	}
	if string(plain) == text {
		return file, nil
	}
	return parse(string(plain))
}

// onlyAssignments reports whether a script is an environment file.
func onlyAssignments(text string) bool {
	file, err := parseScript(text)
	return err == nil && !slices.ContainsFunc(file.Stmts, func(statement *syntax.Stmt) bool {
		switch c := statement.Cmd.(type) {
		case *syntax.CallExpr:
			return len(c.Args) > 0
		case *syntax.DeclClause:
			return false
		}
		return true
	})
}

func (s *shell) runText(text Value, isFile bool) {
	if !s.spend(len(text.Text), text.Place) {
		return
	}
	file, err := parseScript(text.Text)
	var syntaxError syntax.ParseError
	switch { // the parser's messages quote the script
	case errors.Is(err, errParserDepth):
		s.exceeded = tooDeep(text.Place)
		return
	case errors.As(err, &syntaxError):
		s.problem("%s: the shell script has a syntax error in its line %d", text.Place, syntaxError.Pos.Line())
		return
	case err != nil:
		s.problem("%s: the shell script has syntax that sh and bash do not have", text.Place)
		return
	}
	outer := s.source
	s.source = source{text, isFile}
	s.survey(file)
	s.statements(file.Stmts)
	s.source = outer
}

// survey notes the references of a script, and refuses a flag that is cut off from its command. It also sees the lines
// that no path reaches, such as those after exec.
func (s *shell) survey(file *syntax.File) {
	for n := range syntax.Preorder(file) {
		switch n := n.(type) {
		case *syntax.ParamExp:
			if n.Param != nil {
				s.referenced[n.Param.Value] = true
			}
		case *syntax.CallExpr:
			if len(n.Args) == 0 {
				continue
			}
			if first, ok := n.Args[0].Parts[0].(*syntax.Lit); ok && strings.HasPrefix(first.Value, "-") {
				s.problem("%s: the shell would take a flag for a command, because the line before it is a comment, "+
					"or does not end with a backslash", s.at(n))
			}
		}
	}
}

func (s *shell) fork() state {
	forked := s.state
	forked.vars = s.clone(s.vars)
	return forked
}

const conditional = "a condition or a loop in the script"

// meet joins another path to this one.
func (s *shell) meet(other state) {
	switch {
	case other.ended, !s.spend(len(s.vars)+len(s.args), s.source.Place):
	case s.ended:
		s.state = other
	default:
		s.vars = mergeEnvironments(s.vars, other.vars, conditional)
		s.exportsAll = s.exportsAll || other.exportsAll
		if !sameTexts(s.args, other.args) {
			s.args = []Value{unknown(conditional, s.source.Place)}
		}
	}
}

// maybe follows commands that may not run.
func (s *shell) maybe(follow func()) {
	skipped := s.fork()
	follow()
	s.meet(skipped)
}

// subshell follows commands whose variables do not last.
func (s *shell) subshell(follow func()) {
	outer := s.fork()
	follow()
	s.state = outer
}

// loop follows a body until another round makes nothing more unknown.
func (s *shell) loop(body func()) {
	outer := s.breaks
	for changed := true; changed && s.exceeded == nil; {
		before := s.fork()
		s.breaks = nil
		s.maybe(body)
		for _, left := range s.breaks {
			s.meet(left)
		}
		changed = !maps.EqualFunc(before.vars, s.vars, variable.equal) || !sameTexts(before.args, s.args)
	}
	s.breaks = outer
}

// body follows a function or a sourced file, which return can leave.
func (s *shell) body(follow func()) {
	outer := s.returns
	s.returns = nil
	follow()
	for _, left := range s.returns {
		s.meet(left)
	}
	s.returns = outer
}

func (s *shell) statements(list []*syntax.Stmt) {
	if !s.enter(s.source.Place) {
		return
	}
	defer s.leave()
	for _, statement := range list {
		s.statement(statement)
	}
}

func (s *shell) statement(statement *syntax.Stmt) {
	if s.ended || !s.spend(1, s.source.Place) {
		return
	}
	s.redirect(statement)
	if statement.Background {
		s.subshell(func() { s.command(statement.Cmd) })
	} else {
		s.command(statement.Cmd)
	}
}

func (s *shell) command(command syntax.Command) {
	switch c := command.(type) {
	case *syntax.CallExpr:
		s.simpleCommand(c)
	case *syntax.DeclClause:
		s.declare(c)
	case *syntax.Block:
		s.statements(c.Stmts)
	case *syntax.Subshell:
		s.subshell(func() { s.statements(c.Stmts) })
	case *syntax.BinaryCmd:
		if c.Op == syntax.Pipe || c.Op == syntax.PipeAll {
			s.subshell(func() { s.statement(c.X) })
			s.subshell(func() { s.statement(c.Y) })
			return
		}
		s.list(c)
	case *syntax.IfClause:
		s.statements(c.Cond)
		otherwise := s.fork()
		s.statements(c.Then)
		if len(c.Cond) > 0 { // else has none
			then := s.state
			s.state = otherwise
			if c.Else != nil {
				s.command(c.Else)
			}
			s.meet(then)
		}
	case *syntax.CaseClause:
		for _, item := range c.Items {
			s.maybe(func() { s.statements(item.Stmts) })
		}
	case *syntax.WhileClause:
		s.loop(func() { s.statements(slices.Concat(c.Cond, c.Do)) })
	case *syntax.ForClause:
		s.loop(func() {
			if words, ok := c.Loop.(*syntax.WordIter); ok {
				s.store(words.Name.Value, variable{Value: unknown(conditional, s.at(c))})
			} else {
				s.forgetAssigned(c.Loop)
			}
			s.statements(c.Do)
		})
	case *syntax.FuncDecl:
		if c.Name != nil {
			s.define(c)
		}
	case *syntax.TimeClause:
		if c.Stmt != nil {
			s.statements([]*syntax.Stmt{c.Stmt})
		}
	case *syntax.CoprocClause:
		s.subshell(func() { s.statements([]*syntax.Stmt{c.Stmt}) })
	case *syntax.ArithmCmd, *syntax.LetClause:
		s.forgetAssigned(c)
	}
}

// list follows commands that are joined by && or ||. After a && b && c, c runs only if b has run.
func (s *shell) list(c *syntax.BinaryCmd) {
	operands := []*syntax.Stmt{c.Y}
	first := c.X
	for left, ok := first.Cmd.(*syntax.BinaryCmd); ok && left.Op == c.Op; left, ok = first.Cmd.(*syntax.BinaryCmd) {
		operands = append(operands, left.Y)
		first = left.X
	}
	s.statements([]*syntax.Stmt{first})
	var skipped []state
	for _, operand := range slices.Backward(operands) {
		if s.exceeded != nil {
			return
		}
		skipped = append(skipped, s.fork())
		s.statement(operand)
	}
	for _, other := range skipped {
		s.meet(other)
	}
}

func (s *shell) define(c *syntax.FuncDecl) {
	if old, ok := s.functions[c.Name.Value]; ok && old.source == s.source && old.body.Pos() != c.Body.Pos() {
		s.lack("%s: the script defines the function %s twice, and only the last is read", s.at(c), printable(c.Name.Value))
	}
	s.functions[c.Name.Value] = function{c.Body, s.source}
}

func (s *shell) simpleCommand(c *syntax.CallExpr) {
	argv := s.fields(c.Args)
	if len(argv) == 0 {
		for _, a := range c.Assigns {
			s.assign(a)
		}
		return
	}
	if len(c.Assigns) > 0 { // they are for this command only
		hidden := map[string]*variable{}
		for _, a := range c.Assigns {
			s.hide(hidden, a.Name.Value)
			s.assign(a)
			s.export(a.Name.Value, true)
		}
		defer s.restore(hidden)
	}
	if f, ok := s.functions[argv[0].Text]; ok {
		s.callFunction(f, argv[1:])
	} else if !s.builtin(argv[0], argv[1:]) {
		s.external(argv)
	}
}

// hide saves a variable for restore.
func (s *shell) hide(hidden map[string]*variable, name string) {
	if _, ok := hidden[name]; ok {
		return
	}
	hidden[name] = nil
	if v, ok := s.vars[name]; ok {
		hidden[name] = &v
	}
}

func (s *shell) restore(hidden map[string]*variable) {
	for name, v := range hidden {
		if v == nil {
			delete(s.vars, name)
		} else {
			s.vars[name] = *v
		}
	}
}

func (s *shell) callFunction(f function, args []Value) {
	outerArgs := s.args
	outerSource := s.source
	outerShadowed := s.shadowed
	s.args = args
	s.source = f.source
	s.shadowed = map[string]*variable{}
	s.body(func() { s.statements([]*syntax.Stmt{f.body}) })
	s.restore(s.shadowed)
	s.args = outerArgs
	s.source = outerSource
	s.shadowed = outerShadowed
}

// external follows a command that is another program.
func (s *shell) external(argv []Value) {
	s.changeFiles(argv)
	env := s.clone(s.vars)
	maps.DeleteFunc(env, func(_ string, v variable) bool { return v.local || v.unset || v.list != nil })
	for name, v := range env {
		if _, ofScript := s.lost[name]; ofScript && v.Text == Placeholder {
			env[name] = variable{Value: v.Value, external: true}
		}
	}
	s.run(argv, env, false)
}

// store sets a variable, which stays exported if it was.
func (s *shell) store(name string, v variable) {
	old, existed := s.vars[name]
	v.local = !s.exportsAll && (!existed || old.local)
	if existed && !old.local && !old.unset && old.Text != v.Text && old.Place != v.Place {
		s.omit(name, "another value overrides the one at "+old.Place)
	}
	s.lost[name] = "the script does not export it to " + s.server.Program
	s.vars[name] = v
}

func (s *shell) export(name string, on bool) {
	v, ok := s.vars[name]
	v.unset = v.unset || !ok
	v.local = !on
	s.vars[name] = v
}

func (s *shell) assign(a *syntax.Assign) {
	name, place := a.Name.Value, s.at(a)
	old := s.vars[name]
	v := variable{Value: s.text(a.Value, false)}
	v.Place = place
	switch {
	case a.Index != nil:
		v.Value = unknown("an element of an array", place)
		v.list = []Value{v.Value}
	case a.Array != nil:
		v.list = []Value{}
		if a.Append && s.spend(len(old.list), place) {
			v.list = append(v.list, old.elements()...)
		}
		for _, element := range a.Array.Elems {
			if element.Index != nil || element.Value == nil {
				v.list = append(v.list, unknown("an element of an array", place))
			} else {
				v.list = s.appendFields(v.list, element.Value)
			}
		}
		if len(v.list) > 0 {
			v.Value = v.list[0]
		}
	case a.Append:
		v.Value = join([]Value{s.substitute(old.Value), v.Value}, "", place)
	}
	s.store(name, v)
}

// elements returns a variable as an array.
func (v variable) elements() []Value {
	if v.list != nil || v.unset || v.Place == "" {
		return v.list
	}
	return []Value{v.Value}
}

// declare follows export, local, declare and readonly.
func (s *shell) declare(c *syntax.DeclClause) {
	variant, options := c.Variant.Value, ""
	for _, a := range c.Args {
		var words []Value
		if a.Name != nil {
			words = []Value{{Text: a.Name.Value}}
		} else {
			words = s.fields([]*syntax.Word{a.Value})
		}
		for _, word := range words {
			name, value, hasValue := strings.Cut(word.Text, "=")
			if strings.HasPrefix(name, "-") {
				options += name
				continue
			}
			if !variableName.MatchString(name) {
				s.lack("%s: the script sets variables whose names it computes, and these are not tested", s.at(c))
				continue
			}
			if s.shadowed != nil && variant != "export" && variant != "readonly" && !strings.Contains(options, "g") {
				s.hide(s.shadowed, name)
			}
			switch {
			case variant != "export" && strings.ContainsAny(options, "nlu"):
				s.store(name, variable{Value: unknown("an option of declare", s.at(c))})
			case hasValue:
				s.store(name, variable{Value: word.with(value)})
			case !a.Naked:
				s.assign(a)
			}
			if variant == "export" || strings.Contains(options, "x") {
				s.export(name, !strings.Contains(options, "n"))
			}
		}
	}
}
