// Package attach is the fleet for a cluster that already runs. sunder is then only client and checker, and faults come
// from the user's commands or from outside.
//
// The cluster has other users, so the package guards against harm. Clients reach only one prefix of keys (tenant.go).
// Only named faults exist (faults.go), they hit at most a minority (fleet.go), and their undo is on disk before they
// begin (journal.go). A second process runs it if sunder dies (watchdog.go).
package attach

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// A File is the file of --attach, which describes a running cluster. Paths in it are relative to the file. See
// docs/etcd-consul/machines.md#attach.
type File struct {
	// Cluster is the ID that all members must report. It is required. For etcd it is the cluster ID in hexadecimal.
	// For Consul it is the datacenter and a hash of the voters' IDs, which changes when a server is replaced. A run
	// with a wrong ID stops before any write, and shows the actual one.
	Cluster string `yaml:"cluster"`
	// Nodes has all voting members, named "n1", "n2" and so on. It is required.
	Nodes map[string]member `yaml:"nodes"`
	// TLS is required with https, and not allowed with http. All its fields are optional, so it may be "{}".
	TLS *struct {
		// CA is a PEM file with the authorities to trust. The default is those of this machine.
		CA string `yaml:"ca"`
		// Cert and Key are PEM files with the client's certificate and its key.
		Cert string `yaml:"cert"`
		Key  string `yaml:"key"`
		// ServerName is the name to expect in the members' certificates, instead of their hosts.
		ServerName string `yaml:"server_name"`
	} `yaml:"tls"`
	// User is the etcd user.
	User string `yaml:"user"`
	// SecretEnv and SecretFile name the environment variable or the file that has the password of User, or Consul's
	// token. Only one of them can be set.
	SecretEnv  string `yaml:"secret_env"`
	SecretFile string `yaml:"secret_file"`
	// Prefix is the beginning of every key that sunder uses. It ends with a slash. The default is "sunder/".
	Prefix string `yaml:"prefix"`
	// MaxBytes is how many bytes of keys and values a run may write, without a unit. Further writes are not sent, and
	// the run then cannot be valid. The default is 16 MiB.
	MaxBytes int64 `yaml:"max_bytes"`
	// Exclusive is true if the cluster has no other users. It allows the faults "compact", "defragment" and "snapshot".
	Exclusive bool `yaml:"exclusive"`
	// AllowMajority lets faults hit a majority of the members, and adds the selectors "majority" and "all".
	AllowMajority bool `yaml:"allow_majority"`
	// Faults has the commands of each fault, by its name in --nemesis. A name has lower-case letters, digits and
	// dashes.
	Faults map[string]faultCommands `yaml:"faults"`
	// Logs is a command that follows a member's log from now on, written like the commands of a fault. It is restarted
	// if it ends. sunder reads elections and panics from its output, in etcd's JSON format or in either of Consul's.
	Logs []string `yaml:"logs"`

	path string // absolute
}

type member struct {
	// Client is "http://HOST:PORT" or "https://HOST:PORT". It must lead to this one member, and not to a balancer or to
	// a client agent of Consul.
	Client string `yaml:"client"`
	// Host is the value of "{{.Host}}" in commands. The default is the host of Client.
	Host string `yaml:"host"`

	addr string
}

// faultCommands are three required commands that act on one member. Each is a list of a program and its arguments,
// which can use "{{.Node}}" and "{{.Host}}". It runs without a shell, in the file's directory. For two literal braces,
// write `{{"{{"}}`.
type faultCommands struct {
	// Do injects the fault.
	Do []string `yaml:"do"`
	// Undo ends the fault, and exits with 0. It may run twice, or after a Do that failed.
	Undo []string `yaml:"undo"`
	// Check exits with 0 while the fault is active, and with 1 while it is not. Any other status is an error.
	Check []string `yaml:"check"`
	// Impact is "down" if the member answers no call, "isolated" if it has no link to the other members, or "degraded"
	// if its links are slow or lossy. Faults named "kill", "pause" or "partition" must leave it out, and all others
	// need it. A "partition" must cut the member off from all others.
	Impact string `yaml:"impact"`
}

// The faults whose impact is known, and the impacts that others can have.
const (
	kill, pause, partition   = "kill", "pause", "partition"
	down, isolated, degraded = "down", "isolated", "degraded"
)

const (
	defaultPrefix   = "sunder/"
	defaultMaxBytes = 16 << 20
)

// Read reads and validates a file. It reads no secret, and contacts nothing.
func Read(path string) (*File, error) {
	f := &File{MaxBytes: defaultMaxBytes}
	doc, err := yamlfile.Load(path, f)
	if err != nil {
		return nil, err
	}
	for _, check := range []func() (string, error){f.checkCluster, f.checkNodes, f.checkCommands} {
		if field, err := check(); err != nil {
			return nil, doc.Wrap(field, err)
		}
	}
	f.path, err = filepath.Abs(path)
	return f, err
}

func (f *File) checkCluster() (field string, err error) {
	f.Prefix = cmp.Or(f.Prefix, defaultPrefix)
	switch {
	case f.Cluster == "":
		return "cluster", errors.New("the ID of the cluster is required; with a wrong one, a run shows the actual one")
	case !strings.HasSuffix(f.Prefix, "/"):
		return "prefix", errors.New("it must end with a slash")
	case f.MaxBytes <= 0:
		return "max_bytes", errors.New("it must be a positive number of bytes; without the field, it is 16 MiB")
	case f.SecretEnv != "" && f.SecretFile != "":
		return "secret_file", errors.New("use either this or secret_env")
	case f.User != "" && f.SecretEnv+f.SecretFile == "":
		return "user", errors.New("its password needs secret_env or secret_file")
	case f.TLS != nil && (f.TLS.Cert == "") != (f.TLS.Key == ""):
		return "tls", errors.New("cert and key go together")
	}
	return "", nil
}

func (f *File) checkNodes() (field string, err error) {
	if len(f.Nodes) == 0 {
		return "nodes", errors.New("list all members; there is no default address")
	}
	for _, name := range f.names() {
		m, listed := f.Nodes[name]
		u, err := url.Parse(m.Client)
		field := "nodes." + name + ".client"
		switch {
		case !listed:
			return "nodes", fmt.Errorf("%s is missing: members are named n1, n2 and so on", name)
		case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.Port() == "" ||
			u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != "":
			return field, errors.New("write http://HOST:PORT or https://HOST:PORT, and nothing else")
		case (u.Scheme == "https") != (f.TLS != nil):
			return field, errors.New("https and the field tls go together; 'tls: {}' trusts this machine's authorities")
		}
		m.addr, m.Host = u.Host, cmp.Or(m.Host, u.Hostname())
		f.Nodes[name] = m
	}
	return "", nil
}

var faultName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,39}$`)

func (f *File) checkCommands() (field string, err error) {
	if _, err := f.command(f.Logs, "n1"); err != nil {
		return "logs", err
	}
	for _, name := range slices.Sorted(maps.Keys(f.Faults)) {
		one, field := f.Faults[name], "faults."+name
		known := name == kill || name == pause || name == partition
		switch {
		case !faultName.MatchString(name) || slices.Contains(reserved, name):
			return field, errors.New("choose another name, of lower-case letters, digits and dashes")
		case len(one.Do) == 0 || len(one.Undo) == 0 || len(one.Check) == 0:
			return field, errors.New("do, undo and check are required: a fault counts only if its effect is observed")
		case known && one.Impact != "":
			return field + ".impact", fmt.Errorf("the impact of %s is known; remove the field", name)
		case !known && !slices.Contains([]string{down, isolated, degraded}, one.Impact):
			return field, fmt.Errorf("impact must say whether the member is %s, %s or %s", down, isolated, degraded)
		}
		for part, args := range map[string][]string{"do": one.Do, "undo": one.Undo, "check": one.Check} {
			if _, err := f.command(args, "n1"); err != nil {
				return field + "." + part, err
			}
		}
	}
	return "", nil
}

func (f *File) names() []string { return node.Names(len(f.Nodes)) }

func (f *File) dir() string { return filepath.Dir(f.path) }

// command fills in the templates of a command for a node, and registers the secrets among its arguments.
func (f *File) command(texts []string, node string) (args []string, err error) {
	for i, text := range texts {
		var arg strings.Builder
		t, err := template.New("").Option("missingkey=error").Parse(text)
		if err == nil {
			err = t.Execute(&arg, map[string]string{"Node": node, "Host": f.Nodes[node].Host})
		}
		if err != nil { // its message quotes the argument, which may have a secret
			return nil, fmt.Errorf(`word %d is not a valid template; commands can use {{.Node}} and {{.Host}}, `+
				`and {{"{{"}} for two braces`, i+1)
		}
		args = append(args, arg.String())
	}
	secret.FindInArguments(args)
	return args, nil
}

// access reads the secret and the certificates.
func (f *File) access() (a target.Access, err error) {
	at := func(name string) string {
		if filepath.IsAbs(name) {
			return name
		}
		return filepath.Join(f.dir(), name)
	}
	a.User, a.Secret = f.User, os.Getenv(f.SecretEnv)
	if f.SecretFile != "" {
		text, err := os.ReadFile(at(f.SecretFile))
		if err != nil {
			return a, fmt.Errorf("secret_file: %w", err)
		}
		a.Secret = strings.TrimRight(string(text), "\r\n")
	}
	if a.Secret == "" && f.SecretEnv+f.SecretFile != "" {
		return a, fmt.Errorf("the secret in %s is empty", f.SecretEnv+f.SecretFile)
	}
	if f.TLS == nil {
		return a, nil
	}
	a.TLS = &tls.Config{ServerName: f.TLS.ServerName}
	if f.TLS.CA != "" {
		text, err := os.ReadFile(at(f.TLS.CA))
		a.TLS.RootCAs = x509.NewCertPool()
		if !a.TLS.RootCAs.AppendCertsFromPEM(text) {
			return a, fmt.Errorf("tls.ca: %w", cmp.Or(err, errors.New("it has no certificate")))
		}
	}
	if f.TLS.Cert != "" {
		own, err := tls.LoadX509KeyPair(at(f.TLS.Cert), at(f.TLS.Key))
		if err != nil {
			return a, fmt.Errorf("tls.cert: %w", err)
		}
		a.TLS.Certificates = []tls.Certificate{own}
	}
	return a, nil
}
