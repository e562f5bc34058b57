package etcd

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

var (
	// elsewhere are the settings that name other hosts, or files outside the run.
	elsewhere = deploy.Filter(strings.Fields(`config-file wal-dir discovery* *distributed-tracing* listen-metrics-urls
		listen-client-http-urls log-output`))
	// outside adds those that sunder sets itself. No file, flag or variable passes one of them to a member.
	outside = slices.Concat(elsewhere, deploy.Filter{"name", "data-dir", "initial-cluster", "*-urls", "log-outputs"})
	// placedSettings are the settings of a user's files that sunder replaces with those of the run.
	placedSettings = deploy.Filter(strings.Fields(`name data-dir initial-cluster initial-cluster-state
		initial-cluster-token listen-peer-urls listen-client-urls initial-advertise-peer-urls advertise-client-urls`))
	// logFormats and dropped are the settings that are left out of a user's files.
	logFormats = deploy.Filter{"enable-log-rotation", "log-rotation-config-json", "log-format", "log-output"}
	dropped    = slices.Concat(elsewhere, logFormats, deploy.Filter{"host-whitelist", "proxy", "proxy-*", "*crl-file"})
)

// ownOutputs matches a list of log outputs that sunder captures.
var ownOutputs = regexp.MustCompile(`^(((/dev/)?std(err|out)|default)(,|$))+$`)

// checkPlacement refuses the flags that could move a member out of its run.
func checkPlacement(flags []string) error {
	var problems []error
	for _, f := range deploy.ParseFlags(flags) {
		switch {
		case strings.HasPrefix(f.Name, "log-output") && ownOutputs.MatchString(f.Value):
		case f.Name == "discovery-fallback", f.Value == "" && elsewhere.Has(f.Name): // they name no place
		case strings.HasSuffix(f.Name, "enable-distributed-tracing") && f.Value == "false":
		case f.Name == "config-file":
			problems = append(problems,
				fmt.Errorf("--target-flag %s: etcd would ignore the addresses of the run; use --server-config", f.Name))
		case outside.Has(f.Name):
			problems = append(problems, fmt.Errorf("--target-flag %s: %w", f.Name, deploy.ErrOutside))
		}
	}
	return deploy.Join(problems)
}

const envPrefix = "ETCD_"

// notInherited returns the settings that a member with a command does not take from its machine's environment. They
// include its flags, because etcd refuses to start if a variable repeats one.
func notInherited(command []string) deploy.Filter {
	all := slices.Concat(outside, deploy.Filter{"*-file", "force-new-cluster", "proxy"})
	for _, f := range deploy.ParseFlags(command[1:]) {
		all = append(all, f.Name)
	}
	return all
}

// inherited returns the value that members take for a setting from sunder's environment, or "".
func (t *Target) inherited(name string) string {
	value := os.Getenv(deploy.Filter{name}.Variables(envPrefix)[0])
	if value == "" || t.config != nil || notInherited(t.Spec(anyPlacement).Command).Has(name) {
		return ""
	}
	return value
}

// settingWarnings names the files and variables that do not reach the members.
func (t *Target) settingWarnings() (warnings []string) {
	var names []string
	for _, pair := range os.Environ() {
		name, value, _ := strings.Cut(pair, "=")
		if setting, ok := strings.CutPrefix(name, envPrefix); ok && value != "" && t.inherited(setting) == "" {
			names = append(names, name)
		}
	}
	if names != nil {
		slices.Sort(names)
		warnings = append(warnings, "these variables of your environment do not configure the members: "+
			strings.Join(names, ", "))
	}
	if t.config != nil {
		warnings = append(warnings, t.config.warnings...)
	}
	return warnings
}
