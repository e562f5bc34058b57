package consul

import (
	"errors"
	"fmt"
	"maps"
	pathpkg "path" // this package has a function path
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
	"github.com/sunder-dev/sunder/targets/internal/forms"
)

// This file reads a deployment: configuration files, and the command line that a unit or a manifest gives the agent.

// userConfig is what a deployment has besides its merged settings.
type userConfig struct {
	flags    []keyFlag // those that servers get as flags
	env      []string  // the variables that servers get
	leftOut  []forms.Omission
	warnings []string
}

// A keyFlag is a flag that sets a key.
type keyFlag struct{ key, argument string }

// flagKeys has the flags of "consul agent" whose keys are not their names with underscores.
var flagKeys = map[string]string{
	"advertise": "advertise_addr", "advertise-wan": "advertise_addr_wan", "bind": "bind_addr", "client": "client_addr",
	"allow-write-http-from": "http_config.allow_write_http_from", "join": "start_join", "join-wan": "start_join_wan",
	"node": "node_name", "primary-gateway": "primary_gateways", "recursor": "recursors", "rejoin": "rejoin_after_leave",
	"serf-lan-bind": "serf_lan", "serf-wan-bind": "serf_wan", "syslog": "enable_syslog", "ui": "ui_config.enabled",
	"ui-content-path": "ui_config.content_path", "ui-dir": "ui_config.dir", "non-voting-server": "read_replica",
	"dns-port": "ports.dns", "grpc-port": "ports.grpc", "grpc-tls-port": "ports.grpc_tls", "http-port": "ports.http",
	"https-port": "ports.https", "serf-lan-port": "ports.serf_lan", "serf-wan-port": "ports.serf_wan",
	"server-port": "ports.server",
}

// plainFlags are the other flags that set a key.
var plainFlags = strings.Fields(`alt-domain auto-reload-config bootstrap bootstrap-expect check_output_max_size data-dir
	datacenter default-query-time disable-host-node-id disable-keyring-file domain enable-local-script-checks
	enable-script-checks encrypt log-file log-json log-level log-rotate-bytes log-rotate-duration log-rotate-max-files
	max-query-time node-id pid-file protocol raft-protocol read-replica retry-interval retry-interval-wan retry-join
	retry-join-wan retry-max retry-max-wan segment serf-lan-allowed-cidrs serf-wan-allowed-cidrs server`)

func keyOf(flag string) string {
	if slices.Contains(plainFlags, flag) {
		return strings.ReplaceAll(flag, "-", "_")
	}
	return flagKeys[flag]
}

// A deploymentReader collects the sources of settings. Consul applies files first, then flags, and then -hcl.
type deploymentReader struct {
	userConfig
	launch     forms.Launch
	files      []forms.File
	places     []forms.Value // of -config-file and -config-dir
	fromFlags  deploy.Tree
	fragments  []forms.File // of -hcl
	problems   []error
	hasCommand bool
	// lacksFiles says that the agent would read files which sunder was not given.
	lacksFiles bool
}

// agent describes a server to the readers of units, manifests and scripts. own are the user's files for Consul.
func agent(own []forms.File) forms.Server {
	return forms.Server{
		Program:    "consul",
		Prefix:     "CONSUL_",
		Subcommand: "agent",
		PerMember:  deploy.Filter{"advertise*", "bind*", "client*", "*-dir", "*-file", "*join*", "node", "node-id", "*-port"},
		Identity:   deploy.Filter{"datacenter"},
		IsSwitch:   isSwitch,
		IsMember: func(launch forms.Launch) bool {
			r := deploymentReader{launch: launch}
			given := r.merge(mountedBy(launch, own), nil)
			return given.Text("server") == "true" || given.Get("bootstrap_expect") != nil
		},
	}
}

// mountedBy returns the files that a container mounts from its host, as far as their names show.
func mountedBy(launch forms.Launch, files []forms.File) []forms.File {
	mounted := map[string]bool{}
	for _, source := range launch.HostPaths {
		mounted[pathpkg.Base(source.Text)] = true
	}
	return slices.DeleteFunc(slices.Clone(files), func(f forms.File) bool {
		return !mounted[filepath.Base(f.Name)] && !mounted[filepath.Base(filepath.Dir(f.Name))]
	})
}

func isSwitch(flag string) bool { return flag == "dev" || typeOf(keyOf(flag)) == "bool" }

// merge returns the settings of the launch, and of the user's own files for Consul.
func (r *deploymentReader) merge(own []forms.File, versions []string) deploy.Tree {
	r.fromFlags = deploy.Tree{}
	r.readArgs()
	r.readMounted(len(own) > 0)
	r.readVariables()

	given := deploy.Tree{}
	for _, f := range slices.Concat(r.files, own) {
		overlay(given, r.parse(f, versions), false)
	}
	overlay(given, r.fromFlags, false)
	for _, f := range r.fragments {
		one := r.parse(f, versions)
		r.flags = slices.DeleteFunc(r.flags, func(f keyFlag) bool { return one.Get(f.key) != nil })
		overlay(given, one, false)
	}
	return given
}

// readDeployment returns the merged settings of the user's files, and refuses what one of the versions would.
func readDeployment(paths, versions []string) (deploy.Tree, userConfig, error) {
	var own []forms.File
	var others []string
	var r deploymentReader
	for _, p := range paths {
		files, problems := readFiles(p)
		r.problems = append(r.problems, problems...)
		if !isDir(p) && forms.Recognizes(p, []byte(files[0].Text), agent(nil)) {
			others = append(others, p)
		} else {
			own = append(own, files...)
		}
	}
	if len(others) > 0 {
		var problems []error
		if r.launch, problems = forms.Read(others, agent(own)); len(problems) > 0 {
			return nil, userConfig{}, deploy.Join(append(r.problems, problems...))
		}
		r.leftOut = r.launch.LeftOut
		r.warnings = r.launch.Warnings
	}

	given := r.merge(own, versions)
	switch {
	case !r.hasCommand, r.launch.Incomplete, r.lacksFiles:
	case given.Get("server") == nil:
		r.problems = append(r.problems, errors.New("the command starts a client agent; use the files of a server"))
	case given.Text("data_dir") == "" && !r.launch.InContainer:
		r.problems = append(r.problems,
			errors.New("data_dir: Consul does not start without it; give all of the agent's files"))
	}
	if isRedacted(given.Text("encrypt")) {
		r.warn("encrypt is a placeholder; the run has its own key, but Consul would not start with this file")
	}
	r.requireKnownValues(given)
	return given, r.userConfig, deploy.Join(r.problems)
}

func (r *deploymentReader) parse(f forms.File, versions []string) deploy.Tree {
	one, err := parseFile(f)
	r.problems = append(append(r.problems, err), checkKeys(f.Name, one, versions)...)
	if one.Get("acl_datacenter") != nil { // servers do not get the old key, which turns ACLs on until a later file
		one.Add("acl.enabled", true)
	}
	return one
}

// requireKnownValues refuses the settings that servers would get, although the files do not determine them.
func (r *deploymentReader) requireKnownValues(given deploy.Tree) {
	used := withOwnFiles(given, "")
	for _, key := range used.Paths() {
		if strings.Contains(used.Text(key), forms.Placeholder) {
			r.problems = append(r.problems, fmt.Errorf("%s: the files do not determine its value; write it out", key))
		}
	}
}

// flagName matches the names that are safe to print: an argument that only looks like a flag may be a secret.
var flagName = regexp.MustCompile(`^[\w.-]{1,80}$`)

// readArgs parses the agent's command line by the rules of Go's flag package.
func (r *deploymentReader) readArgs() {
	args := r.launch.Args
	if len(args) > 0 && args[0].Text == "agent" {
		args = args[1:]
		r.hasCommand = true
	}
	for i := 0; i < len(args); i++ {
		arg := args[i]
		bare := strings.TrimPrefix(strings.TrimPrefix(arg.Text, "-"), "-")
		name, text, hasValue := strings.Cut(bare, "=")
		if bare == arg.Text || strings.HasPrefix(name, "-") || !flagName.MatchString(name) {
			r.problems = append(r.problems, fmt.Errorf("%s: argument %d of consul agent is not a flag", arg.Place, i+1))
			return
		}
		value := arg
		value.Text = text
		hasNext := i+1 < len(args)
		switch {
		case hasValue:
		case isSwitch(name):
			value.Text = "true"
		case hasNext:
			i++
			value = args[i]
		default:
			r.problems = append(r.problems, arg.Wrap("-"+name, errors.New("it needs a value, or Consul has no such flag")))
			return
		}
		if err := r.addFlag(name, value); err != nil {
			r.problems = append(r.problems, arg.Wrap("-"+name, err))
		}
	}
}

func (r *deploymentReader) addFlag(name string, v forms.Value) error {
	key := keyOf(name)
	switch name {
	case "config-file", "config-dir":
		r.places = append(r.places, v)
		return nil
	case "hcl":
		r.fragments = append(r.fragments, forms.File{Name: v.Place + ": -hcl", Text: v.Text})
		return nil
	case "config-format":
		if !slices.Contains([]string{"", "hcl", "json"}, v.Text) && v.Unknown == "" {
			return errors.New("expected hcl or json; Consul does not start with this value")
		}
		r.leftOut = append(r.leftOut, forms.Omission{Name: name, Reason: "servers get all files as one, in JSON"})
		return nil
	case "dev":
		return errors.New("a server in development mode keeps no data, and joins no others")
	case "node-meta":
		label, value, _ := strings.Cut(v.Text, ":")
		r.fromFlags.Section("node_meta")[label] = value
		return nil
	}
	if key == "" {
		return errors.New("sunder knows no such flag of Consul; check its spelling, or use a key in a file")
	}

	var value any = v.Text
	var err error
	switch kind := typeOf(key); {
	case kind == "list":
		earlier, _ := r.fromFlags.Get(key).([]any)
		value = append(earlier, v.Text)
	case v.Unknown != "":
	case kind == "bool":
		value, err = strconv.ParseBool(v.Text)
	case kind == "number":
		value, err = strconv.ParseInt(v.Text, 0, 64)
	default:
		err = checkType(kind, v.Text)
	}
	if err != nil { // it may quote the value
		return fmt.Errorf("the server does not start unless the value is of the type %s", typeOf(key))
	}
	r.fromFlags.Add(key, value)
	if !dropped.Has(key) {
		r.flags = append(r.flags, keyFlag{key, "-" + name + "=" + v.Text})
	}
	return nil
}

// imageConfigDir is the directory that the entry point of the official image gives to the agent.
const imageConfigDir = "/consul/config"

// readMounted finds the files that the command names among those of the deployment. If the user gave files of their
// own, those stand for the others.
func (r *deploymentReader) readMounted(hasOwn bool) {
	unread := slices.DeleteFunc(slices.Sorted(maps.Keys(r.launch.Mounted)), func(name string) bool {
		return !isConfigFile(name)
	})
	take := func(matches func(name string) bool) (found bool) {
		unread = slices.DeleteFunc(unread, func(name string) bool {
			if !matches(name) {
				return false
			}
			found = true
			r.files = append(r.files, forms.File{Name: name, Text: r.launch.Mounted[name].Text})
			return true
		})
		return found
	}
	if !slices.ContainsFunc(r.places, func(v forms.Value) bool { return pathpkg.Clean(v.Text) == imageConfigDir }) {
		take(func(name string) bool { return pathpkg.Dir(name) == imageConfigDir })
	}
	var missing []forms.Value
	for _, v := range r.places {
		place := pathpkg.Clean(v.Text)
		switch {
		case take(func(name string) bool { return name == place || pathpkg.Dir(name) == place }):
		// Consul's Helm chart copies a mounted directory to one of the same name, and fills in addresses on the way.
		case take(func(name string) bool { return pathpkg.Base(pathpkg.Dir(name)) == pathpkg.Base(place) }):
			r.warn("%s is not mounted; sunder reads the mounted directory of the same name instead", place)
		case len(r.fromHost(place)) == 0:
			missing = append(missing, forms.Value{Text: place, Place: v.Place})
		}
		if place != imageConfigDir {
			missing = append(missing, r.fromHost(place)...)
		}
	}
	if !hasOwn {
		r.reportMissing(append(missing, r.fromHost(imageConfigDir)...))
	}
	for _, name := range unread {
		r.leftOut = append(r.leftOut, forms.Omission{Name: name, Reason: "the command does not name this file"})
	}
}

// fromHost returns the host's files and directories that the agent reads at a place in its container.
func (r *deploymentReader) fromHost(place string) (sources []forms.Value) {
	for _, target := range slices.Sorted(maps.Keys(r.launch.HostPaths)) {
		source := r.launch.HostPaths[target]
		if rest, ok := strings.CutPrefix(place+"/", target+"/"); ok {
			source.Text = pathpkg.Join(source.Text, rest)
		} else if pathpkg.Dir(target) != place || !isConfigFile(target) {
			continue
		}
		source.Text = strings.ReplaceAll(source.Text, forms.Placeholder, "...")
		sources = append(sources, source)
	}
	return sources
}

// reportMissing names the files and directories that the agent would read, but sunder was not given. Without them, the
// deployment can be tested only if the rest describes a server.
func (r *deploymentReader) reportMissing(paths []forms.Value) {
	for _, v := range paths {
		r.lacksFiles = true
		if len(r.files) == 0 && r.fromFlags.Get("server") == nil {
			r.problems = append(r.problems,
				fmt.Errorf("%s: Consul would read %s; give it to --server-config too", v.Place, v.Text))
		} else {
			r.warn("the settings in %s are not tested; add them with another --server-config", v.Text)
		}
	}
}

// readVariables accounts for the environment. Consul's agent takes no settings from it.
func (r *deploymentReader) readVariables() {
	for _, v := range r.launch.Env {
		reason := "it is no setting of Consul's servers"
		switch {
		case v.Name == "CONSUL_LOCAL_CONFIG" && !v.External: // the official image writes it to a file
			r.files = append(r.files, forms.File{Name: v.Place + ": " + v.Name, Text: v.Text})
			continue
		case v.Name == "CONSUL_LOCAL_CONFIG":
			reason = "the files do not have its value"
			r.warn("%s is not tested, because its value comes from %s", v.Name, v.Unknown)
		case deploy.ConfiguresRuntime(v.Name) && v.Unknown == "" && v.Text != "":
			r.env = append(r.env, v.Name+"="+v.Text)
			continue
		case deploy.ConfiguresRuntime(v.Name):
			reason = "the files do not have its value"
		case v.Referenced:
			reason = "only the command or another variable uses it"
		}
		r.leftOut = append(r.leftOut, forms.Omission{Name: v.Name, Reason: reason})
	}
}

func (r *deploymentReader) warn(format string, args ...any) {
	r.warnings = append(r.warnings, fmt.Sprintf(format, args...))
}
