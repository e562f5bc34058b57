package consul

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

var (
	// outside are the settings that name addresses, files or programs. No file or flag passes one to a server. The last
	// line has the flags whose names differ from their keys.
	outside = deploy.Filter(strings.Fields(`addresses advertise_addr* audit auto_config bind_addr check checks client_addr
		cloud config_entries connect.ca_* connect.enable_mesh_gateway_wan_federation data_dir enable_syslog log_file node_id
		node_name pid_file ports primary_gateway* recursor* retry_join* segments serf_lan serf_wan service services
		start_join* tagged_addresses telemetry.*_addr* telemetry.circonus* ui_config.dir ui_config.metrics* ui_dir
		unix_sockets watches
		advertise advertise-wan bind client join join-wan node syslog *-port serf-*-bind`))
	// overridden are the keys that Consul reads, and then replaces with values of its own.
	overridden = deploy.Filter(strings.Fields(`ae_interval build_date check_deregister_interval_min check_reap_interval
		connect.test_* consul peering.test_* revision segment_limit segment_name_limit sync_coordinate_* version version_*`))
	// dropped are the settings that are left out of a user's files. Besides those outside, they have secrets, or do not
	// fit the cluster of a run and its clients.
	dropped = slices.Concat(outside, overridden, strings.Fields(`acl.tokens acl.enable_token_replication acl_agent*
		acl_datacenter acl_master_token acl_replication_token acl_token enable_acl_replication bootstrap* encrypt
		http_config.allow_write_http_from license_path log_json log_level log_rotate* primary_datacenter reporting
		serf_*_allowed_cidrs snapshot_agent`))
	// notInherited are the variables that link a server to HashiCorp's cloud or to the machine's systemd.
	notInherited = []string{"HCP_*", "CONSUL_HCP_*", "NOTIFY_SOCKET"}
)

// flagSettings is the content of the target flags.
type flagSettings struct {
	files    deploy.Tree // of -config-file and -config-dir
	hcl      deploy.Tree
	hasFiles bool
}

func namesFiles(f deploy.Flag) bool { return f.Name == "config-file" || f.Name == "config-dir" }

// readFlags reads the settings in target flags, and refuses those that could move a server out of its run.
func readFlags(flags []string) (flagSettings, error) {
	s := flagSettings{files: deploy.Tree{}, hcl: deploy.Tree{}}
	var problems []error
	for _, f := range deploy.ParseFlags(flags) {
		var read deploy.Tree
		var err error
		into := s.hcl
		switch {
		case outside.Has(f.Name) && !turnsOffPort(f.Name, f.Value):
			err = deploy.ErrOutside
		case f.Name == "hcl":
			read, err = parseConfig(f.Value)
		case namesFiles(f):
			into, s.hasFiles = s.files, true
			read, err = readConfig(f.Value)
		}
		one := deploy.Tree{}
		overlay(one, read, false)
		overlay(into, one, false)
		for _, path := range one.Paths() {
			if outside.Has(path) && !turnsOffPort(path, one.Text(path)) {
				problems = append(problems, fmt.Errorf("--target-flag %s: %s: %w", f.Name, path, deploy.ErrOutside))
			}
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("--target-flag %s: %w", f.Name, err))
		}
	}
	return s, deploy.Join(problems)
}

func turnsOffPort(name, value string) bool {
	return value == "-1" && deploy.Filter{"ports", "*-port"}.Has(name)
}

// passedFlags returns the target flags without those that name files. Servers get the content that was checked, because
// a file may change, or be another one on their host.
func (t *Target) passedFlags() []string {
	if !t.fromFlags.hasFiles {
		return t.Flags
	}
	return withoutFiles(t.Flags)
}

func withoutFiles(flags []string) (args []string) {
	for _, f := range slices.DeleteFunc(deploy.ParseFlags(flags), namesFiles) {
		args = append(args, "-"+f.Name+"="+f.Value)
	}
	return args
}
