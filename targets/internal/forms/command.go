package forms

import (
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file follows a command through the programs that start other programs, up to the server.

var (
	shells  = strings.Fields(`sh bash ash dash ksh zsh`)
	engines = strings.Fields(`docker podman nerdctl`)
	// wrappers run a command that is among their arguments.
	wrappers = strings.Fields(`busybox chpst chroot chrt daemonize dumb-init flock gosu ionice ip nice nohup nsenter
		numactl prlimit runuser s6-setuidgid setpriv setsid setuidgid stdbuf su su-exec sudo systemd-cat
		taskset timeout tini`)
	starters = slices.Concat(shells, engines, wrappers, []string{"env"})
	// informational are the arguments with which a server prints something and exits.
	informational = strings.Fields(`--version -version --help -help -h`)
	programName   = regexp.MustCompile(`^(/\S*bin/)?[a-z][\w-]*$`)
	// assignmentWord matches an argument that sets a variable.
	assignmentWord = regexp.MustCompile(`(?s)^(?:-e=?|--env=|--set-env=|--setenv=)?([A-Za-z_]\w*)=(.*)`)
)

// run follows a command, and may change env. A command that is alone in its unit or container is there to start the
// server, so an unknown program is taken for a wrapper. In a script, most commands do something else.
func (m *member) run(argv []Value, env environment, alone bool) {
	if len(argv) == 0 || !m.enter(argv[0].Place) {
		return
	}
	defer m.leave()
	m.spend(len(argv), argv[0].Place)
	if slices.ContainsFunc(argv, func(v Value) bool { return strings.Contains(v.Text, "\u00a0") }) {
		m.hasPastedSpace = true
	}

	name, args := path.Base(argv[0].Text), argv[1:]
	script, hasScript := m.findScript(argv[0].Text)
	switch {
	case hasScript:
		m.runScriptFile(script, args, env)
	case name == m.server.Program:
		m.call(args, env, argv[0].Place)
	case slices.Contains(shells, name):
		m.runShell(args, env)
	case name == "env":
		m.runEnv(args, env, alone)
	case slices.Contains(engines, name):
		m.runEngine(args, env, alone)
	case isEntryPoint(name):
		m.runEntryPoint(argv[0], args, env, alone)
	case slices.Contains(wrappers, name):
		m.runWrapper(name, args, env, alone)
	case alone:
		m.guessed = true
		m.runWrapper(name, args, env, alone)
		if len(m.calls) > 0 {
			m.warn(unreadProgram, argv[0].Place, printable(name))
		}
	}
}

const unreadProgram = "%s: %s is not read; if it is a script that changes settings, add it with --server-config"

func isEntryPoint(name string) bool { return strings.Contains(name, "entrypoint") }

// runEntryPoint follows an entry point that was not given. It is taken for the image's, unless a mount supplies it.
func (m *member) runEntryPoint(script Value, args []Value, env environment, alone bool) {
	isOfImage := true
	for name := path.Clean(script.Text); len(name) > 1 && isOfImage; name = path.Dir(name) {
		if _, isMounted := m.Unread[name]; isMounted || !m.spend(len(name), script.Place) {
			m.warn(unreadProgram, script.Place, printable(path.Base(script.Text)))
			isOfImage = false
		}
	}
	m.InContainer = true
	m.EntryPoint = m.EntryPoint || isOfImage
	if len(args) > 0 && args[0].Text == m.server.Subcommand {
		m.ByEntryPoint = isOfImage
		m.call(args, env, script.Place)
	} else {
		m.runWrapper(path.Base(script.Text), args, env, alone)
	}
}

func (m *member) call(args []Value, env environment, place string) {
	c := call{slices.Clone(args), m.clone(env), m.gaps, place}
	first := ""
	if len(args) > 0 {
		first = args[0].Text
	}
	isServer := first == m.server.Subcommand
	if m.server.Subcommand == "" {
		isServer = isServer || strings.HasPrefix(first, "-") || strings.HasPrefix(first, Placeholder)
	}
	if isServer && !slices.ContainsFunc(args, func(v Value) bool { return slices.Contains(informational, v.Text) }) {
		m.calls = append(m.calls, c)
	} else {
		m.otherCalls = append(m.otherCalls, c)
	}
}

// runWrapper finds the command among the arguments of a program whose options are not known.
func (m *member) runWrapper(wrapper string, args []Value, env environment, alone bool) {
	if slices.Contains([]string{"gosu", "su-exec", "setuidgid", "s6-setuidgid"}, wrapper) && len(args) > 0 {
		args = args[1:] // the user often has the server's name
	}
	isCommand := func(word string) bool {
		name := path.Base(word)
		_, hasScript := m.findScript(word)
		isKnown := name == m.server.Program || slices.Contains(starters, name) || isEntryPoint(name)
		return (hasScript || isKnown) && !strings.ContainsAny(word, "=:")
	}
	if i := slices.IndexFunc(args, func(v Value) bool { return v.Text == "-c" }); i >= 0 && wrapper == "su" {
		m.runShell(args[i:], env)
		return
	}
	for i, arg := range args {
		if match := assignmentWord.FindStringSubmatch(arg.Text); match != nil {
			m.set(env, match[1], variable{Value: arg.with(match[2])})
			continue
		}
		// A user, a lock or a log may have the server's name, too.
		followsOption := i > 0 && args[i-1].Text != "--" && m.awaitsValue(args[i-1].Text)
		if !isCommand(arg.Text) {
			if !alone && !followsOption && programName.MatchString(arg.Text) && wrapper != "ip" {
				return // it runs another program, as in timeout 5 ping etcd
			}
			continue
		}
		if !followsOption || !slices.ContainsFunc(args[i+1:], func(v Value) bool { return isCommand(v.Text) }) {
			m.run(args[i:], env, alone)
			return
		}
		if !m.spend(len(args), arg.Place) {
			return
		}
	}
}

// runEnv follows the program env.
func (m *member) runEnv(args []Value, env environment, alone bool) {
	for ; len(args) > 0; args = args[1:] {
		word := args[0].Text
		name, value, isAssignment := strings.Cut(word, "=")
		switch {
		case word == "-i", word == "-", word == "--ignore-environment":
			m.drop(env, "env clears the environment")
		case (word == "-u" || word == "--unset") && len(args) > 1:
			args = args[1:]
			m.unset(env, args[0].Text, "env removes it")
		case name == "--unset":
			m.unset(env, value, "env removes it")
		case (word == "-C" || word == "--chdir") && len(args) > 1:
			args = args[1:]
		case word == "--", name == "--chdir":
		case strings.HasPrefix(word, "-"):
			m.problem("%s: sunder does not know an option of env in the command", args[0].Place)
			return
		case word == Placeholder:
			m.lack("%s: env gets variables from %s, which are not tested", args[0].Place, args[0].Unknown)
		case isAssignment:
			m.set(env, name, variable{Value: args[0].with(value)})
		default:
			m.run(args, env, alone)
			return
		}
	}
}

func (m *member) unset(env environment, name, reason string) {
	if _, ok := env[name]; ok {
		m.lost[name] = reason
		delete(env, name)
	}
}

// runShell follows a shell with its arguments.
func (m *member) runShell(args []Value, env environment) {
	hasCommand, exportsAll := false, false
	for len(args) > 0 && (strings.HasPrefix(args[0].Text, "-") || strings.HasPrefix(args[0].Text, "+")) {
		option := args[0].Text
		args = args[1:]
		if strings.HasPrefix(option, "--") {
			continue
		}
		hasCommand = hasCommand || strings.Contains(option, "c")
		exportsAll = exportsAll || option[0] == '-' && strings.Contains(option, "a")
		if strings.ContainsAny(option, "oO") && len(args) > 0 {
			args = args[1:]
		}
	}
	if len(args) == 0 {
		return
	}
	if hasCommand { // the next argument is the name of the script
		m.newShell(args[min(2, len(args)):], env, exportsAll).runText(args[0], false)
		m.omitUnusedFlags(args[1:])
	} else if script, ok := m.findScript(args[0].Text); ok {
		m.runScriptFile(script, args[1:], env)
	} else if isEntryPoint(path.Base(args[0].Text)) {
		m.run(args, env, false)
	}
}

// omitUnusedFlags accounts for the flags after the script of sh -c. The first word is the script's name, and the others
// reach a command only if the script refers to them.
func (m *member) omitUnusedFlags(words []Value) {
	for i, word := range words {
		match := flagWord.FindStringSubmatch(word.Text)
		isUsed := m.referenced[strconv.Itoa(i)] || i > 0 && (m.referenced["@"] || m.referenced["*"])
		if match != nil && word.Text != "--" && !isUsed {
			m.omit(match[1], "it follows the script of sh -c, which does not pass it on")
			m.warn("%s: flags after the script of sh -c do not reach %s", word.Place, m.server.Program)
		}
	}
}

// findScript returns the file at a path: a mounted one, or a given script of the same name.
func (m *member) findScript(name string) (File, bool) {
	if file, ok := m.Mounted[path.Clean(name)]; ok {
		return file, true
	}
	for _, script := range m.scripts {
		// A script that has the server's name stands in front of the real program.
		if filepath.Base(script.Name) == path.Base(name) && !m.running[script.Name] {
			return script, true
		}
	}
	return File{}, false
}

var shebang = regexp.MustCompile(`^#![ \t]*(?:\S*/)?(?:env[ \t]+(?:-S[ \t]+)?)?(\S+)`)

func (m *member) runScriptFile(script File, args []Value, env environment) {
	m.used[script.Name] = true
	if match := shebang.FindStringSubmatch(script.Text); match != nil && !slices.Contains(shells, match[1]) {
		m.lack("%s is not a shell script, so it is not read", script.Name)
		return
	}
	m.running[script.Name] = true
	defer delete(m.running, script.Name)
	m.newShell(args, env, false).runText(Value{Text: script.Text, Place: script.Name}, true)
}

// startContainer follows the command of a container. It reports whether that names a program. If not, the entry point
// of the image is taken to be the server. entryPoint is nil unless it replaces the image's.
func (m *member) startContainer(entryPoint, args []Value, env environment, mayBeServer bool) (explicit bool) {
	argv := slices.Concat(entryPoint, args)
	m.InContainer = m.InContainer || mayBeServer
	m.EntryPoint = m.EntryPoint || mayBeServer && entryPoint == nil
	switch {
	case len(argv) > 0 && !strings.HasPrefix(argv[0].Text, "-") && argv[0].Text != m.server.Subcommand:
		m.run(argv, env, mayBeServer)
		return !m.guessed
	case !mayBeServer:
	case len(argv) == 0:
		m.ByEntryPoint = entryPoint == nil
		m.calls = append(m.calls, call{nil, env, m.gaps, m.place})
	default:
		m.ByEntryPoint = entryPoint == nil
		m.call(argv, env, argv[0].Place)
	}
	return false
}

// startWithoutCommand starts the server on a host, by a command that the files do not show. That is taken to pass on
// a variable of the server that has flags.
func (m *member) startWithoutCommand(env environment) {
	var args []Value
	for _, name := range slices.Sorted(maps.Keys(env)) {
		v := env[name]
		ofServer := strings.HasPrefix(name, m.server.Prefix) || name == "DAEMON_ARGS" // the latter is Debian's
		if ofServer && strings.HasPrefix(v.Text, "--") {
			args = append(args, m.splitWords(v.Value)...)
			m.referenced[name] = true
		}
	}
	m.calls = append(m.calls, call{args, env, m.gaps, m.place})
}

// engineSwitches are the options of docker run and podman run that take no value.
var engineSwitches = regexp.MustCompile(`^(-[ditPq]+|--(detach|disable-content-trust|env-host|http-proxy|init|` +
	`interactive|no-healthcheck|no-hosts|oom-kill-disable|privileged|publish-all|quiet|read-only|read-only-tmpfs|` +
	`replace|rm|rmi|sig-proxy|tls-verify|tty|use-api-socket))$`)

// runEngine follows docker run and its like. The container gets only the variables that the options name.
func (m *member) runEngine(args []Value, host environment, alone bool) {
	start := slices.IndexFunc(args, func(v Value) bool { return v.Text == "run" })
	if start < 0 {
		return
	}
	args = args[start+1:]
	env := environment{}
	var entryPoint, assignments []Value
	for ; len(args) > 0; args = args[1:] {
		word := args[0]
		if word.Text == Placeholder && slices.ContainsFunc(args[1:], m.isImageWord) && m.spend(len(args), word.Place) {
			m.lack("%s: the container gets options from %s, which are not tested", word.Place, word.Unknown)
			continue
		}
		if !strings.HasPrefix(word.Text, "-") {
			break
		}
		option, text, hasValue := strings.Cut(word.Text, "=")
		value := word.with(text)
		switch {
		case word.Text == "--env-host":
			maps.Copy(env, m.clone(host))
		case strings.HasPrefix(option, "-e") && option != "-e":
			option, value = "-e", word.with(word.Text[2:])
		case hasValue, engineSwitches.MatchString(option), len(args) == 1, len(option) > 2 && option[1] != '-':
		default:
			args = args[1:]
			value = args[0]
		}
		switch option {
		case "-e", "--env":
			assignments = append(assignments, value)
		case "-v", "--volume":
			m.mountVolume(value)
		case "--mount", "--volumes-from":
			m.lack("%s: sunder does not follow %s; if it mounts settings, write it as --volume", word.Place, option)
		case "--entrypoint":
			entryPoint = slices.DeleteFunc([]Value{value}, func(v Value) bool { return v.Text == "" })
		case "--env-file":
			if !m.readEnvFileAt(value.Text, func(file File) { m.readDockerEnvFile(env, file, host) }) {
				m.lack("%s: the command's --env-file is read only if you add it with --server-config", word.Place)
			}
		}
	}
	if len(args) == 0 {
		return
	}
	for _, assignment := range assignments { // they override the files, in any order
		m.assignOrInherit(env, assignment, host)
	}
	m.drop(m.clone(host), "the container does not get it")
	mayBeServer := alone || m.isImageWord(args[0]) || args[0].Unknown != ""
	if mayBeServer {
		m.Image = args[0].Text
	}
	m.startContainer(entryPoint, args[1:], env, mayBeServer)
}

// mountVolume mounts SOURCE:TARGET, which options may follow. A source that is no path names a volume of the engine.
func (m *member) mountVolume(volume Value) {
	source, target, _ := strings.Cut(volume.Text, ":")
	target, _, _ = strings.Cut(target, ":")
	switch {
	case target == "":
	case strings.ContainsAny(source, "/."+Placeholder):
		m.mountHostPath(volume.with(source), target)
	default:
		m.mountUnread("the volume "+printable(source), volume.Place, target)
	}
}

func (m *member) mountUnread(name, place, target string) {
	target = path.Join("/", target)
	m.Unread[target] = Mount{Name: name + " at " + printable(target), Place: place, Source: name}
}

// mountHostPath notes a mounted file or directory of the host. A given script of the same name stands for it.
func (m *member) mountHostPath(source Value, target string) {
	target = path.Join("/", target)
	if script, ok := m.findScript(source.Text); ok {
		m.Mounted[target] = script
		return
	}
	onHost, _ := filepath.Abs(m.inProject(source.Text))
	m.HostPaths[onHost] = true
	m.Unread[target] = Mount{printable(source.Text), source.Place, onHost, onHost}
	m.private[onHost] = len(m.composeFiles) > 0 && filepath.IsLocal(source.Text)
}

func (m *member) isImageWord(v Value) bool { return m.server.hasImage(v.Text) }

// assignOrInherit sets a variable from NAME=VALUE, or from NAME and the environment of a container's host.
func (m *member) assignOrInherit(env environment, word Value, host environment) {
	name, value, hasValue := strings.Cut(word.Text, "=")
	switch inherited, ok := host[name]; {
	case strings.Contains(name, Placeholder):
		m.lack("%s: the name of a variable comes from %s, so it is not tested", word.Place, word.Unknown)
	case hasValue:
		m.set(env, name, variable{Value: word.with(value)})
	case ok:
		m.set(env, name, inherited)
	case !variableName.MatchString(name):
		m.problem("%s: expected NAME=VALUE or NAME", word.Place)
	default:
		m.set(env, name, variable{Value: unknown("the environment of the host", word.Place), external: true})
	}
}
