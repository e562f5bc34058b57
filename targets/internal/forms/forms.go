// Package forms finds out how a deployment starts a server, from the files that operators keep: environment files,
// systemd units, shell scripts, Kubernetes manifests and Compose files. Each is read by the rules of its owner.
//
// It runs nothing, never reads sunder's own environment, and quotes no values in its errors. What the files do not
// determine is marked as unknown, and what it cannot parse is an error.
package forms

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// A reader has the given files, by form.
type reader struct {
	server                   Server
	units, envFiles, scripts []File
	manifests, composeFiles  []*yamlfile.Node
	own                      []File
	// dir is that of the first Compose file, to which all paths are relative. The sets are as in [Launch].
	dir                string
	hostPaths, private map[string]bool

	// expansion and work are what all members have used of their limits. Reading stops once exceeded is set.
	expansion, work int
	exceeded        error
	// values counts those of large manifests, and skipped has a warning for each document that is too large.
	values  int
	skipped []string
}

const (
	// maxExpansion limits the text that references produce, because each line can double it.
	maxExpansion = 1 << 20
	// maxWork limits the bytes that are parsed, the commands that are followed and the variables that are copied. Aliases,
	// functions and loops can multiply each.
	maxWork = 4 << 20
)

// Read reads files, whose forms it tells from their contents. It returns all problems, and what it could read.
func Read(paths []string, server Server) (Launch, []error) {
	r := &reader{server: server, hostPaths: map[string]bool{}, private: map[string]bool{}}
	var problems []error
	for _, path := range paths {
		content, err := yamlfile.Read(path)
		if err == nil {
			err = r.add(path, content)
		} else if filepath.Ext(filepath.Clean(path)) == ".d" {
			err = fmt.Errorf("%w; give the unit, which finds the drop-ins beside it, or each file", err)
		}
		if err != nil {
			problems = append(problems, err)
		}
	}
	if len(problems) > 0 { // the other files may make no sense alone
		return Launch{Own: r.own}, problems
	}
	return r.read()
}

// Recognizes reports whether a file is in a form that [Read] reads or names, and so is not the server's own.
func Recognizes(name string, content []byte, server Server) bool {
	text, err := yamlfile.Text(name, content)
	if err != nil {
		const enough = 1 << 20 // it is too large to parse, and its beginning shows its form
		text = decode(content[:min(len(content), enough)])
	}
	return recognize(File{name, text}, server).form != ownForm
}

func (r *reader) add(name string, content []byte) error {
	text, err := yamlfile.Text(name, content)
	if err != nil {
		switch text := decode(content); {
		case topLevelKind.MatchString(text):
			return r.addChart(name, text)
		case strings.Contains(text, `"apiVersion"`):
			return fmt.Errorf("%w; %s", err, giveWorkload)
		case Recognizes(name, content, r.server):
			return err
		}
		r.own = append(r.own, File{name, string(content)}) // the server's files have their own limits
		return nil
	}
	file := File{name, text}
	found := recognize(file, r.server)
	switch found.form {
	case ownForm:
		r.own = append(r.own, file)
	case unitForm:
		r.units = append(r.units, file)
	case environmentForm:
		r.envFiles = append(r.envFiles, file)
	case scriptForm:
		r.scripts = append(r.scripts, file)
	case argumentsForm: // the wrappers of such files read them as an array of the shell
		file.Text = fmt.Sprintf("flags=(%s\n); %s %s \"${flags[@]}\"", text, r.server.Program, r.server.Subcommand)
		r.scripts = append(r.scripts, file)
	case manifestForm:
		r.manifests = append(r.manifests, found.documents...)
	case composeForm:
		r.composeFiles = append(r.composeFiles, found.documents...)
	}
	return found.err
}

func (r *reader) read() (Launch, []error) {
	r.claimEnvFiles()
	var m *member
	switch forms := min(len(r.units), 1) + min(len(r.manifests), 1) + min(len(r.composeFiles), 1); {
	case forms > 1:
		m = r.failure("the files mix systemd, Kubernetes or Compose; give those of one deployment")
	case len(r.manifests) > 0:
		m = r.readManifests()
	case len(r.composeFiles) > 0:
		m = r.readCompose()
	default:
		m = r.readHost()
	}
	if r.exceeded != nil {
		return Launch{Own: r.own}, []error{r.exceeded}
	}
	for _, script := range r.scripts {
		if !m.used[script.Name] && len(m.problems) == 0 {
			m.problem("%s: no command in the other files runs a script of this name", script.Name)
		}
	}
	m.Warnings = append(m.Warnings, r.skipped...)
	return m.Launch, m.problems
}

var firstAssignment = regexp.MustCompile(`^(\w+)=`)

// claimEnvFiles finds the environment files that only a unit shows to be such: empty ones, and those in lower case.
func (r *reader) claimEnvFiles() {
	r.own = slices.DeleteFunc(r.own, func(file File) bool {
		text := strings.TrimSpace(commentLine.ReplaceAllString(file.Text, ""))
		first := firstAssignment.FindStringSubmatch(text)
		isClaimed := slices.ContainsFunc(r.units, func(unit File) bool {
			if first != nil {
				return strings.Contains(unit.Text, "$"+first[1]) || strings.Contains(unit.Text, "${"+first[1]+"}")
			}
			return text == "" && !isConfiguration(file.Name) && strings.Contains(unit.Text, "EnvironmentFile")
		})
		if isClaimed {
			r.envFiles = append(r.envFiles, file)
		}
		return isClaimed
	})
}

// isConfiguration reports whether a file is named like a server's own.
func isConfiguration(name string) bool {
	return slices.Contains([]string{".hcl", ".json", ".yaml", ".yml"}, filepath.Ext(name))
}

// readHost reads a deployment without an orchestrator: a unit, a start script or only environment files.
func (r *reader) readHost() *member {
	m := r.withEnvFiles(func(m *member, inherited []File) {
		env := environment{}
		if len(r.units) > 0 {
			m.startUnit(env, inherited)
			return
		}
		m.inherit(env, inherited)
		if len(r.scripts) == 0 {
			m.startWithoutCommand(env)
			return
		}
		m.place = r.scripts[0].Name
		m.runScriptFile(r.scripts[0], nil, env)
	})
	return m.requireCall()
}

// withEnvFiles reads a member. The given environment files stand for those that its files refer to. If some are left
// over, it is read again, and inherits their variables.
func (r *reader) withEnvFiles(start func(m *member, inherited []File)) *member {
	m := r.newMember()
	start(m, nil)
	if unused := m.unusedEnvFiles(); len(unused) > 0 {
		m = r.newMember()
		start(m, unused)
	}
	m.finish()
	return m
}

func (r *reader) failure(format string, args ...any) *member {
	m := r.newMember()
	m.problem(format, args...)
	return m
}

// spend counts work, and reports whether reading may go on.
func (r *reader) spend(work int, place string) bool {
	r.work += work
	if r.work > maxWork && r.exceeded == nil {
		r.exceeded = fmt.Errorf("%s: the commands and variables take more than the limit of %d steps to read", place, maxWork)
	}
	return r.exceeded == nil
}

// substitute counts a value that replaces a reference. It returns an empty one beyond the limit.
func (r *reader) substitute(v Value) Value {
	r.expansion += len(v.Text)
	if r.expansion > maxExpansion && r.exceeded == nil {
		r.exceeded = fmt.Errorf("%s: variables expand to more than the limit of %d MiB", v.Place, maxExpansion>>20)
	}
	if r.exceeded != nil {
		return Value{}
	}
	return v
}

func placeOf(n *yamlfile.Node) string { return fmt.Sprintf("%s:%d", n.File, n.Line) }

func valueOf(n *yamlfile.Node) Value { return Value{Text: n.Text, Place: placeOf(n)} }

var plainName = regexp.MustCompile(`^[\w./@:-]*$`)

// printable returns the name of a resource or a file for a message.
func printable(name string) string {
	name = foreign.Clip(strings.ReplaceAll(name, Placeholder, "..."), 200)
	if plainName.MatchString(name) {
		return name
	}
	return fmt.Sprintf("%q", name)
}

// enumerate joins the first few of some names.
func enumerate(names []string) string {
	const most = 12
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}
