package forms

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/pattern"
	"mvdan.cc/sh/v3/syntax"
)

// This file expands the words of a script. The parser's own expansion has no place for unknown parts.

// A piece is a part of an expanded word.
type piece struct {
	Value
	// splits says that blanks in it separate arguments, and begins that it is the start of another argument.
	splits, begins bool
	// isElement says that it comes from a list, and keeps its place there.
	isElement bool
}

// ofMachine are the variables that a shell or a container has without the files.
var ofMachine = strings.Fields(`HOME HOSTNAME LOGNAME PATH PPID PWD RANDOM SECONDS SHELL UID EUID USER BASH_SOURCE`)

func (s *shell) fields(words []*syntax.Word) (fields []Value) {
	for _, word := range words {
		fields = s.appendFields(fields, word)
	}
	return fields
}

// appendFields appends the arguments that a word becomes.
func (s *shell) appendFields(fields []Value, word *syntax.Word) []Value {
	place := s.at(word)
	if p, ok := word.Parts[0].(*syntax.ParamExp); ok && len(word.Parts) == 1 && isPlain(p) && p.Exp == nil {
		if _, isSet := s.parameter(p.Param.Value, place); !isSet && variableName.MatchString(p.Param.Value) {
			return append(fields, s.unsetWord(fields, p.Param.Value, place)...)
		}
	}
	separators := " \t\n"
	if v, ok := s.vars["IFS"]; ok && v.Unknown == "" && !v.unset {
		separators = v.Text
	}

	var b builder
	open := false
	end := func() {
		if open {
			fields = append(fields, b.value(place))
		}
		b, open = builder{}, false
	}
	for _, p := range s.pieces(word.Parts, false) {
		if p.begins {
			end()
		}
		if p.isElement {
			place = cmp.Or(p.Place, place)
		}
		text := p.Text
		for p.splits && strings.ContainsAny(text, separators) {
			i := strings.IndexAny(text, separators)
			b.add(p.with(text[:i]))
			open = open || i > 0
			end()
			text = text[i+1:]
		}
		b.add(p.with(text))
		open = open || text != "" || !p.splits
	}
	end()
	return fields
}

// text expands a word without splitting it.
func (s *shell) text(word *syntax.Word, quoted bool) Value {
	if word == nil {
		return Value{}
	}
	var b builder
	for _, p := range s.pieces(word.Parts, quoted) {
		if p.begins {
			b.WriteByte(' ')
		}
		b.add(p.Value)
	}
	return b.value(s.at(word))
}

var (
	bareEscape   = regexp.MustCompile(`(?s)\\(.)`)
	quotedEscape = regexp.MustCompile("\\\\([$`\"\\\\])")
	braces       = regexp.MustCompile(`\{[^{}\\]*(,|\.\.)[^{}\\]*\}`)
)

func (s *shell) pieces(parts []syntax.WordPart, quoted bool) (pieces []piece) {
	if !s.enter(s.source.Place) {
		return nil
	}
	defer s.leave()
	literal := func(text string) {
		s.spend(1+len(text)/8, s.source.Place)
		pieces = append(pieces, piece{Value: s.source.with(text)})
	}
	for _, part := range parts {
		switch part := part.(type) {
		case *syntax.Lit:
			switch {
			case quoted:
				literal(quotedEscape.ReplaceAllString(part.Value, "$1"))
			case braces.MatchString(part.Value):
				text := replace(s.source.with(part.Value), braces, func(string) Value { return unknown("a brace expansion", "") })
				pieces = append(pieces, piece{Value: text})
			default:
				literal(bareEscape.ReplaceAllString(part.Value, "$1"))
			}
		case *syntax.SglQuoted:
			if part.Dollar {
				literal(unescapeAll(part.Value))
			} else {
				literal(part.Value)
			}
		case *syntax.DblQuoted:
			if len(part.Parts) == 0 {
				literal("")
			}
			pieces = append(pieces, s.pieces(part.Parts, true)...)
		case *syntax.ParamExp:
			pieces = append(pieces, s.expandParameter(part, quoted)...)
		case *syntax.ArithmExp:
			if n, ok := s.arithmetic(part.X); ok {
				literal(strconv.FormatInt(n, 10))
			} else {
				s.forgetAssigned(part)
				pieces = append(pieces, piece{Value: unknown("arithmetic in the script", s.at(part))})
			}
		default:
			pieces = append(pieces, piece{Value: unknown("a command substitution", s.at(part))})
		}
	}
	return pieces
}

func unescapeAll(text string) string {
	var b strings.Builder
	for i := strings.IndexByte(text, '\\'); i >= 0 && i+1 < len(text); i = strings.IndexByte(text, '\\') {
		escaped, rest := unescape(text[i:])
		b.WriteString(text[:i] + escaped)
		text = rest
	}
	return b.String() + text
}

// isPlain reports whether an expansion has no more than a name and an operator such as :-.
func isPlain(p *syntax.ParamExp) bool { return isSupported(p) && p.Index == nil }

func isSupported(p *syntax.ParamExp) bool {
	return p.Param != nil && !p.Excl && !p.Length && p.Slice == nil && p.Repl == nil && p.Names == 0
}

// parameter returns the value of a variable or of a positional parameter.
func (s *shell) parameter(name, place string) (_ Value, isSet bool) {
	if n, err := strconv.Atoi(name); err == nil && n > 0 {
		if len(s.args) == 1 && s.args[0].Unknown == conditional { // it stands for any number
			return s.args[0], true
		}
		if n > len(s.args) {
			return Value{}, false
		}
		return s.substitute(s.args[n-1]), true
	}
	if !variableName.MatchString(name) {
		return unknown("a special parameter of the shell", place), true
	}
	value, isSet := s.lookup(s.vars, name, place)
	return value, isSet || slices.Contains(ofMachine, name)
}

func (s *shell) expandParameter(p *syntax.ParamExp, quoted bool) []piece {
	place := s.at(p)
	one := func(v Value) []piece { return []piece{{Value: v, splits: !quoted}} }
	if !isSupported(p) {
		return one(unknown("a parameter expansion", place))
	}
	name, index := p.Param.Value, ""
	if word, ok := p.Index.(*syntax.Word); ok {
		index = word.Lit()
	}

	var whole []piece
	var value Value
	var isSet bool
	if all := cmp.Or(index, name); all == "@" || all == "*" {
		list := s.args
		if p.Index != nil {
			list = s.vars[name].elements()
		}
		s.spend(len(list), place)
		for i, element := range list {
			whole = append(whole, piece{Value: s.substitute(element), splits: !quoted, begins: i > 0, isElement: true})
		}
		value, isSet = s.substitute(join(list, " ", place)), len(list) > 0
		if all == "*" && quoted {
			whole = one(value)
		}
	} else if p.Index != nil {
		return one(unknown("an element of an array", place))
	} else {
		value, isSet = s.parameter(name, place)
		whole = one(value)
	}
	if p.Exp == nil {
		return whole
	}

	op := p.Exp.Op.String()
	isAbsent := !isSet || strings.HasPrefix(op, ":") && value.Text == ""
	operand := func() []piece {
		if p.Exp.Word == nil {
			return one(Value{})
		}
		pieces := s.pieces(p.Exp.Word.Parts, quoted)
		if !slices.ContainsFunc(p.Exp.Word.Parts, isQuoted) {
			for i := range pieces {
				pieces[i].splits = !quoted
			}
		}
		return pieces
	}
	switch op = strings.TrimPrefix(op, ":"); {
	case op == "-" && isAbsent:
		return operand()
	case op == "=" && isAbsent:
		value = s.text(p.Exp.Word, quoted)
		s.store(name, variable{Value: Value{value.Text, value.Unknown, place}})
		return one(value)
	case op == "-", op == "=", op == "?":
		return whole
	case op == "+" && isAbsent:
		return one(Value{})
	case op == "+" && value.Text != Placeholder:
		return operand()
	case value.Unknown != "":
		return one(unknown(value.Unknown, place))
	case strings.Trim(op, "#%") == "" && p.Index == nil && len(whole) == 1:
		return one(s.trim(value, op, p.Exp.Word))
	}
	return one(unknown("a parameter expansion", place))
}

func isQuoted(part syntax.WordPart) bool {
	switch part.(type) {
	case *syntax.SglQuoted, *syntax.DblQuoted:
		return true
	}
	return false
}

// trim applies #, ##, % or %%.
func (s *shell) trim(v Value, op string, word *syntax.Word) Value {
	glob := s.text(word, true)
	expression, err := pattern.Regexp(glob.Text, pattern.EntireString)
	matcher, compileErr := regexp.Compile(expression)
	hasQuotedPattern := word != nil && slices.ContainsFunc(word.Parts, isQuoted) && pattern.HasMeta(glob.Text, 0)
	const longest = 256 // each length is tried
	if err != nil || compileErr != nil || glob.Unknown != "" || hasQuotedPattern || len(v.Text) > longest {
		return unknown("a parameter expansion", v.Place)
	}
	s.spend(len(v.Text)*(1+len(glob.Text)), v.Place)
	for i := range len(v.Text) + 1 {
		if op == "##" || op == "%" {
			i = len(v.Text) - i
		}
		removed, kept := v.Text[:i], v.Text[i:]
		if op[0] == '%' {
			removed, kept = kept, removed
		}
		if matcher.MatchString(removed) {
			return v.with(kept)
		}
	}
	return v
}

// arithmetic returns the value of a sum or product of known numbers, such as a size in bytes.
func (s *shell) arithmetic(expression syntax.ArithmExpr) (_ int64, ok bool) {
	if !s.enter(s.source.Place) {
		return 0, false
	}
	defer s.leave()
	switch e := expression.(type) {
	case *syntax.Word:
		text := s.text(e, true).Text
		if variableName.MatchString(text) {
			text = s.vars[text].Text
		}
		n, err := strconv.ParseInt(text, 0, 64)
		return n, err == nil
	case *syntax.ParenArithm:
		return s.arithmetic(e.X)
	case *syntax.BinaryArithm:
		x, knowsX := s.arithmetic(e.X)
		y, knowsY := s.arithmetic(e.Y)
		switch {
		case !knowsX || !knowsY:
		case e.Op == syntax.Add:
			return x + y, true
		case e.Op == syntax.Sub:
			return x - y, true
		case e.Op == syntax.Mul:
			return x * y, true
		case e.Op == syntax.Quo && y != 0:
			return x / y, true
		case e.Op == syntax.Shl && y >= 0 && y < 64:
			return x << y, true
		}
	}
	return 0, false
}
