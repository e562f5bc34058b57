package consul

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// readConfig reads a configuration file in HCL or JSON. Consul itself refuses unknown settings.
func readConfig(path string) (deploy.Tree, error) {
	text, err := yamlfile.Read(path) // any text that users edit
	if err != nil {
		return nil, err
	}
	given, err := parseConfig(strings.TrimPrefix(string(text), "\ufeff"))
	if err == nil {
		err = checkConfig(given)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return given, nil
}

func checkConfig(given deploy.Tree) error {
	https := servesHTTPS(given)
	switch {
	case given.Text("server") == "false":
		return errors.New("server: this is the file of a client agent; use that of a server")
	case https && firstOf(given, "tls.https.cert_file", "tls.defaults.cert_file", "cert_file") == "":
		return errors.New("ports.https: it needs cert_file")
	case !https && given.Get("tls.https") != nil:
		return errors.New("tls.https: Consul would ignore it and serve plain HTTP, because ports.https is not set")
	case given.Get("acl") != nil && given.Text("acl.enabled") != "true" && given.Text("acl.enabled") != "false":
		return errors.New("acl: Consul would ignore it, because acl.enabled is not set")
	}
	return nil
}

func firstOf(t deploy.Tree, paths ...string) string {
	for _, path := range paths {
		if text := t.Text(path); text != "" {
			return text
		}
	}
	return ""
}

func servesHTTPS(t deploy.Tree) bool {
	port, _ := strconv.Atoi(t.Text("ports.https")) // Consul reports anything else
	return port > 0
}

// dropped are the settings, and beginnings of settings, that servers do not get. They name addresses, files, programs
// or secrets outside the run, or the flags of a server replace them.
var dropped = strings.Fields(`acl.tokens acl.enable_token_replication acl_agent acl_datacenter acl_master_token
	acl_replication_token acl_token enable_acl_replication addresses advertise_addr auto_config bind_addr bootstrap
	check. checks client_addr cloud config_entries connect.ca_ connect.enable_mesh_gateway_wan_federation data_dir
	enable_syslog encrypt. license_path log_file log_json log_level log_rotate node_id node_name pid_file ports
	primary_datacenter primary_gateways recursors reporting retry_join serf_lan serf_wan service. services snapshot_agent
	start_join tagged_addresses telemetry ui_config.metrics ui_dir unix_sockets watches`)

// withOwnFiles returns a user's settings with the certificates of the run, and without those that are dropped. It
// leaves no section empty, because Consul refuses some empty ones, such as a service.
func withOwnFiles(given deploy.Tree, dataDir string) deploy.Tree {
	files := map[string]string{
		"ca_file": deploy.CAFile, "ca_path": deploy.CAFile, "cert_file": deploy.CertFile, "key_file": deploy.KeyFile,
	}
	used := deploy.Tree{}
	for _, path := range given.Paths() {
		section, key := path[:strings.LastIndex(path, ".")+1], path[strings.LastIndex(path, ".")+1:]
		switch {
		case slices.ContainsFunc(dropped, func(d string) bool { return strings.HasPrefix(path+".", d) }):
		case files[key] != "":
			used.Add(section+strings.Replace(key, "ca_path", "ca_file", 1), dataDir+"/"+files[key])
		default:
			used.Add(path, given.Get(path))
		}
	}
	return used
}
