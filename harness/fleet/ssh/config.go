// Package ssh is the fleet that runs each node on a Linux host of the user's. Clients stay in the controller,
// so a history still has one clock. It is meant for users: a Go test calls [ServeIfAgent] and [Open].
//
// The controller copies sunder to each host, and starts it there as an agent that it calls over the standard input and
// output of ssh. One agent runs the node. A second one, as root, cuts links. No fault outlives its run:
//
//   - If the controller or ssh dies, the input ends, and the agent ends its node and removes its rules.
//   - If either hangs, the agent's lease expires, with the same result.
//   - If the agent dies, the kernel ends its node. A guard process removes the data and the rules.
//   - If the agent hangs, the guard kills it.
//   - If the guard fails too, the kernel heals the links, because each cut has a timeout.
package ssh

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
)

// Config describes the hosts of a run. Only Hosts is required.
type Config struct {
	Hosts []Host
	// Command connects to a host, and may have options. The default is ssh.
	Command []string
	// LocalDir is where Command runs, and the base of a relative Agent. The default is the working directory.
	LocalDir string
	// Dir is where programs and data go on each host. The default is .cache/sunder/remote in the home directory.
	Dir string
	// Port is the first of the eight that a run uses. The default is 7001.
	Port uint16
	// Agent is a build of this sunder for the hosts. The default is the running program.
	Agent string
}

// A Host runs one node.
type Host struct {
	Host string // a destination for ssh
	// Address is where the other hosts and the controller reach it. The default is the one that ssh connects to.
	Address netip.Addr
}

const (
	defaultDir  = ".cache/sunder/remote"
	defaultPort = 7001
	// ports is how many ports a run may use. Probes go to the last.
	ports = 8
	// lastPort keeps clear of Linux's ephemeral ports, on which cuts would hit other programs' connections.
	lastPort = 32767
)

// Check returns the first invalid field, by its name in a hosts file.
func (c Config) Check() (field string, err error) {
	switch {
	case len(c.Hosts) == 0:
		return "hosts", errors.New("list one host for each node")
	case c.Port != 0 && c.Port < 1024 || c.Port > lastPort-ports:
		return "port", fmt.Errorf("it must be from 1024 to %d", lastPort-ports)
	case strings.HasPrefix(c.Dir, "~") || strings.HasPrefix(c.Dir, "-"):
		return "dir", errors.New("write an absolute path, or one relative to the home directory")
	}
	for i, h := range c.Hosts {
		if h.Host == "" || strings.HasPrefix(h.Host, "-") {
			return fmt.Sprintf("hosts[%d]", i), errors.New("host must be a destination for ssh, such as user@a.example")
		}
	}
	return "", nil
}
