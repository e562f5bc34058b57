// Package hostsfile reads the file that --hosts names.
package hostsfile

import (
	"net/netip"
	"path/filepath"

	"github.com/sunder-dev/sunder/harness/fleet/ssh"
	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// file is the file of --hosts. See docs/etcd-consul/machines.md#ssh.
type file struct {
	// SSH is the command that connects to a host, with its options, such as `[ssh, -F, ssh_config]`. It runs in the
	// file's directory. The default is "ssh".
	SSH []string `yaml:"ssh"`
	// Hosts lists one host for each node. With --nodes, a run uses the first few.
	Hosts []struct {
		// Host is a destination for ssh, such as "user@a.example" or a name from the SSH configuration. It is required.
		Host string `yaml:"host"`
		// Address is the IPv4 address for clients and peers. The default is the one at which the host sees ssh arrive.
		Address netip.Addr `yaml:"address"`
	} `yaml:"hosts"`
	// Dir is the directory for programs and data on each host, absolute or relative to the home directory. The default
	// is ".cache/sunder/remote".
	Dir string `yaml:"dir"`
	// Port is the first of the eight ports that a run uses, from 1024 to 32759. The default is 7001.
	Port uint16 `yaml:"port"`
	// Agent is the path of a Linux build of the same sunder for the hosts, relative to the file. The default is the
	// running program.
	Agent string `yaml:"agent"`
}

// Read reads and validates a file. It contacts nothing.
func Read(path string) (c ssh.Config, err error) {
	var f file
	doc, err := yamlfile.Load(path, &f)
	if err != nil {
		return c, err
	}
	c = ssh.Config{Command: f.SSH, Dir: f.Dir, Port: f.Port, Agent: f.Agent}
	for _, h := range f.Hosts {
		c.Hosts = append(c.Hosts, ssh.Host(h))
	}
	if field, err := c.Check(); err != nil {
		return c, doc.Wrap(field, err)
	}
	c.LocalDir, err = filepath.Abs(filepath.Dir(path))
	return c, err
}
