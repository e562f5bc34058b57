// Package hostsfile reads the file that --hosts names.
package hostsfile

import (
	"net/netip"
	"path/filepath"

	"github.com/sunder-dev/sunder/harness/fleet/ssh"
	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// Read reads and validates a file. It contacts nothing.
func Read(path string) (c ssh.Config, err error) {
	var f struct {
		SSH   []string `yaml:"ssh"`
		Hosts []struct {
			Host    string     `yaml:"host"`
			Address netip.Addr `yaml:"address"`
		} `yaml:"hosts"`
		Dir   string `yaml:"dir"`
		Port  uint16 `yaml:"port"`
		Agent string `yaml:"agent"`
	}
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
