package consul

import (
	"errors"
	"fmt"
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
	places     []configPlace
	fromFlags  deploy.Tree
	fragments  []forms.File // of -hcl
	problems   []error
	hasCommand bool
	// lacksFiles says that the agent would read files which sunder was not given.
	lacksFiles bool
	// anyName says that -config-format makes the agent load files with any extension.
	anyName          bool
	loadsLocalConfig bool
}

// agent describes a server to the readers of units, manifests and scripts. own are the user's files for Consul.
func agent(own []forms.File) forms.Server {
	return forms.Server{
		Program:    "consul",
		Prefix:     "CONSUL_",
		Subcommand: "agent",
		PerMember: deploy.Filter{
			"advertise*", "bind*", "client*", "*-dir", "*-file", "*join*", "node-name", "node-id", "ports", "addresses",
			"local-config", // its settings are compared
		},
		Identity: deploy.Filter{"datacenter"},
		IsSwitch: isSwitch,
		IsMember: func(launch forms.Launch) bool {
			r := deploymentReader{launch: launch}
			given := r.merge(own, nil)
			return given.Text("server") == "true" || given.Get("bootstrap_expect") != nil
		},
		Settings: func(launch forms.Launch) (map[string]string, bool) {
			r := deploymentReader{launch: launch}
			given := r.merge(own, nil)
			settings := map[string]string{}
			for _, key := range given.Paths() {
				settings[strings.ReplaceAll(key, "_", "-")] = given.Text(key)
			}
			return settings, !r.lacksFiles
		},
	}
}

func isSwitch(flag string) bool { return flag == "dev" || typeOf(keyOf(flag)) == "bool" }

// merge returns the settings of the launch, and of the user's own files for Consul.
func (r *deploymentReader) merge(own []forms.File, versions []string) deploy.Tree {
	r.fromFlags = deploy.Tree{}
	r.readArgs()
	r.load(own)
	r.readVariables()

	given := deploy.Tree{}
	for _, f := range r.files {
		one := r.parse(f, versions)
		if a, b := given.Text("node_name"), one.Text("node_name"); a != b && a != "" && b != "" {
			r.warn("%s has another node_name than a file that it is merged with; give one member's files", f.Name)
		}
		overlay(given, one, false)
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
		r.launch, problems = forms.Read(others, agent(own))
		r.leftOut = r.launch.LeftOut
		r.warnings = r.launch.Warnings
		if len(problems) > 0 {
			return nil, r.userConfig, deploy.Join(append(r.problems, problems...))
		}
	}

	given := r.merge(own, versions)
	runsDefault := r.launch.ByEntryPoint && len(r.launch.Args) == 0
	switch {
	case runsDefault && officialImage.MatchString(r.launch.Image):
		r.problems = append(r.problems, errors.New("the container has no command, so Consul's image runs agent -dev, "+
			"and a server in development mode keeps no data; write out the command, such as agent -server"))
	case len(given) == 0 && len(r.warnings) > 0 && errors.Join(r.problems...) == nil:
		r.problems = append(r.problems, errors.New("found no settings in what sunder could read"))
	case runsDefault:
		r.warn("the image's default command is not tested, and may be agent -dev; write out the command")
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
		v.Text = r.launch.Resolve(v)
		r.places = append(r.places, configPlace{v, name == "config-dir"})
		return nil
	case "hcl":
		r.fragments = append(r.fragments, forms.File{Name: v.Place + ": -hcl", Text: v.Text})
		return nil
	case "config-format":
		if !slices.Contains([]string{"", "hcl", "json"}, v.Text) && v.Unknown == "" {
			return errors.New("expected hcl or json; Consul does not start with this value")
		}
		r.anyName = v.Text != ""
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

// imageNeutral are the variables of Consul's clients, and those with which its image sets only paths and addresses.
var imageNeutral = regexp.MustCompile(`^CONSUL_((HTTP|GRPC|TLS|CLIENT|BIND|LICENSE)(_.*)?|CA(CERT|PATH)|[UG]ID|` +
	`(DATA|CONFIG)_DIR|DISABLE_PERM_MGMT|ALLOW_PRIVILEGED_PORTS)$`)

// readVariables accounts for the environment. Consul's agent takes no settings from it.
func (r *deploymentReader) readVariables() {
	for _, v := range r.launch.Env {
		reason := "it is no setting of Consul's servers"
		switch {
		case v.Name == localConfig && v.Text == "":
			reason = "it is empty"
		case v.Name == localConfig && r.loadsLocalConfig:
			continue
		case v.Name == localConfig && v.External:
			reason = "the files do not have its value"
			r.warn("%s is not tested, because its value comes from %s; write it out", v.Name, v.Unknown)
		case v.Name == localConfig && !v.Referenced:
			reason = "the agent does not get it"
			r.warn("%s is not tested: it needs the image's entry point to write it to %s, and the agent to load that; "+
				"give the entry point a command that begins with agent", v.Name, r.imageDir())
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
	r.warnings = append(r.warnings, r.launch.ImageWarnings(func(name string) bool {
		return strings.HasPrefix(name, "CONSUL_") && name != localConfig && !imageNeutral.MatchString(name)
	})...)
}

func (r *deploymentReader) warn(format string, args ...any) {
	r.warnings = append(r.warnings, fmt.Sprintf(format, args...))
}
