// Package remote is the fleet ssh, which runs each node on a Linux host of the user's. Clients stay in the controller,
// so a history still has one clock.
//
// The controller copies sunder to each host, and starts it there as an agent that it calls over the standard input and
// output of ssh. One agent runs the node. A second one, as root, cuts links. No fault outlives its run:
//
//   - If the controller or ssh dies, the input ends, and the agent ends its node and removes its rules.
//   - If either hangs, the agent's lease expires, with the same result.
//   - If the agent dies, the kernel ends its node. A guard process removes the data and the rules.
//   - If the agent hangs, the guard kills it.
//   - If the guard fails too, the kernel heals the links, because each cut has a timeout.
package remote

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"

	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// hostsFile is the file that --hosts names.
type hostsFile struct {
	// SSH is the command that connects to a host, with options.
	SSH   []string `yaml:"ssh"`
	Hosts []host   `yaml:"hosts"`
	// Dir is where programs and data go on each host, relative to the home directory.
	Dir string `yaml:"dir"`
	// Port is the first of the few that a run uses.
	Port uint16 `yaml:"port"`
	// Agent is a build of this sunder for the hosts, if the running program does not suit them.
	Agent string `yaml:"agent"`

	dir string // of the file
}

type host struct {
	Host string `yaml:"host"` // as ssh knows it
	// Address is where the other hosts and the controller reach it. The default is the one that ssh connects to.
	Address netip.Addr `yaml:"address"`
}

const (
	defaultDir  = ".cache/sunder/remote"
	defaultPort = 7001
	// ports is how many ports a run may use. Probes go to the last.
	ports = 8
	// lastPort keeps clear of Linux's ephemeral ports, on which cuts would hit other programs' connections.
	lastPort = 32767
)

func readHosts(path string) (*hostsFile, error) {
	f := &hostsFile{}
	doc, err := yamlfile.Load(path, f)
	if err != nil {
		return nil, err
	}
	if field, err := f.check(); err != nil {
		return nil, doc.Wrap(field, err)
	}
	f.dir, err = filepath.Abs(filepath.Dir(path))
	return f, err
}

func (f *hostsFile) check() (field string, err error) {
	if len(f.SSH) == 0 {
		f.SSH = []string{"ssh"}
	}
	f.Dir, f.Port = cmp.Or(f.Dir, defaultDir), cmp.Or(f.Port, defaultPort)
	switch {
	case len(f.Hosts) == 0:
		return "hosts", errors.New("list one host for each node")
	case f.Port < 1024 || f.Port > lastPort-ports:
		return "port", fmt.Errorf("it must be from 1024 to %d", lastPort-ports)
	case strings.HasPrefix(f.Dir, "~") || strings.HasPrefix(f.Dir, "-"):
		return "dir", errors.New("write an absolute path, or one relative to the home directory")
	}
	for i, h := range f.Hosts {
		if h.Host == "" || strings.HasPrefix(h.Host, "-") {
			return fmt.Sprintf("hosts[%d]", i), errors.New("host must be a destination for ssh, such as user@a.example")
		}
	}
	return "", nil
}
