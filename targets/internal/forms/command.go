package forms

import (
	"path"
	"regexp"
	"strings"

	"github.com/kballard/go-shellquote"
)

var (
	// wordList matches a reference that systemd and shells replace with any number of words.
	wordList = regexp.MustCompile(`^\$\w+$`)
	// shellOption is the one that precedes a script, such as -c or -ec.
	shellOption = regexp.MustCompile(`^-[elux]*c[elux]*$`)
)

func (r *reader) split(place, text string) []string {
	words, err := shellquote.Split(strings.ReplaceAll(text, "\\\n", " "))
	if err != nil {
		r.problem("%s: a quote or an escape is not closed", place)
	}
	return words
}

func (r *reader) setCommand(file string, args []string) {
	if len(r.args) > 0 && len(args) > 0 {
		r.problem("%s: %s already has a command; give the files of one member", file, r.commandFile)
	}
	r.commandFile, r.args = file, args
}

// flags returns the flags that the command gives to etcd, which may run through a shell or a container engine.
func (r *reader) flags() {
	words, splits := r.args, !r.isPod
	if len(words) == 0 {
		return
	}
	if len(words) > 2 && shellOption.MatchString(words[len(words)-2]) {
		r.wrapperVariables(words[:len(words)-2])
		words, splits = r.script(words[len(words)-1]), true
	}
	var args []string
	for _, word := range words {
		switch value := r.expand(word); {
		case !splits || !wordList.MatchString(word):
			args = append(args, value)
		case value != word:
			args = append(args, r.split(r.commandFile, value)...)
		default:
			r.LeftOut = append(r.LeftOut, Omission{word, "the files do not set it"})
		}
	}
	for i, arg := range args {
		isValue := i > 0 && strings.HasPrefix(args[i-1], "--") && !strings.Contains(args[i-1], "=")
		if path.Base(arg) == "etcd" && !isValue && !strings.ContainsAny(arg, "=:") {
			r.wrapperVariables(args[:i])
			r.addArgs(r.commandFile, args[i+1:])
			return
		}
	}
	r.problem("%s: the command does not run a program named etcd", r.commandFile)
}

// wrapperVariable matches a variable of etcd among the arguments of env, a shell or a container engine.
var wrapperVariable = regexp.MustCompile(`(?s)^(?:-e=?|--env=)?(ETCD_\w+)=(.*)`)

// wrapperVariables reads the variables that a command sets before it names etcd.
func (r *reader) wrapperVariables(args []string) {
	for _, arg := range args {
		if m := wrapperVariable.FindStringSubmatch(arg); m != nil {
			r.variables[m[1]] = variable{r.expand(m[2]), r.commandFile}
		} else if strings.HasPrefix(arg, "--env-file") {
			r.warn("%s: the command's --env-file is read only if you add it with --server-config", r.commandFile)
		}
	}
}

// etcdCall matches a command of a shell script that runs etcd, up to any redirection, pipe or comment.
var etcdCall = regexp.MustCompile(
	`(?m)(?:^|[;&])[ \t]*((?:(?:exec|\w+=\S*)[ \t]+)*(?:\S*/)?etcd(?:[ \t].*?)?)(?:;|[ \t]+(?:\d?>|[|&#])|$)`)

// script returns the words of the one command in a shell script that runs etcd.
func (r *reader) script(text string) []string {
	text = strings.ReplaceAll(commentLine.ReplaceAllString(text, ""), "\\\n", " ")
	calls := etcdCall.FindAllStringSubmatch(text, -1)
	if len(calls) == 0 {
		return nil
	}
	if len(calls) > 1 {
		r.problem("%s: the script starts etcd in %d places; keep one", r.commandFile, len(calls))
	}
	if strings.TrimSpace(text) != strings.TrimSpace(calls[0][1]) || strings.Contains(text, "ETCD_") {
		r.warn("%s: only etcd's command is read from the script, which is not run", r.commandFile)
	}
	return r.split(r.commandFile, calls[0][1])
}

func (r *reader) addArgs(place string, args []string) {
	for _, arg := range args {
		r.Args = append(r.Args, valueAt(place, arg))
	}
}
