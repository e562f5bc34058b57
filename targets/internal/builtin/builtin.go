// Package builtin has the process conventions that the targets whose nodes are subcommands of sunder share.
package builtin

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"strings"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/internal/kvhttp"
)

// The ports of a node.
const (
	PortPeer   = "peer"
	PortClient = "client"
)

// Flags returns the flags that tell the node with the given ID its placement.
func Flags(id string, p node.Placement) []string {
	var peers []string
	client := ""
	for _, m := range p.Members {
		peers = append(peers, m.Name+"="+m.Addr[PortPeer])
		if m.Name == p.Node {
			client = m.Addr[PortClient]
		}
	}
	return []string{
		"--id", id, "--peers", strings.Join(peers, ","), "--client", client, "--dir", p.DataDir, "--seed", fmt.Sprint(p.Seed),
	}
}

// ParsePeers parses the value of --peers. It returns the names in order, and their addresses.
func ParsePeers(list string) (names []string, addrs map[string]string, err error) {
	addrs = map[string]string{}
	for peer := range strings.SplitSeq(list, ",") {
		name, addr, ok := strings.Cut(peer, "=")
		if !ok {
			return nil, nil, fmt.Errorf("--peers: %q is not of the form n1=host:port", peer)
		}
		names, addrs[name] = append(names, name), addr
	}
	return names, addrs, nil
}

// ServeIfNode returns at once unless the harness started this process with the given subcommand. Otherwise it parses
// the flags that declare adds, calls the function that declare returns, and exits.
func ServeIfNode(command string, declare func(*flag.FlagSet) (serve func() error)) {
	if len(os.Args) < 2 || os.Args[1] != command || os.Getenv(node.WatchdogEnv) == "" {
		return
	}
	set := flag.NewFlagSet(command, flag.ExitOnError)
	serve := declare(set)
	_ = set.Parse(os.Args[2:]) // exits on an error
	if err := serve(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Status decodes a node's response to GET /status into s.
func Status(ctx context.Context, n node.Node, s any) error {
	c := kvhttp.NewClient(n.Addr(PortClient))
	defer c.Close()
	code, err := c.Do(ctx, http.MethodGet, "/status", nil, s)
	if err == nil && code != http.StatusOK {
		err = fmt.Errorf("status: %d", code)
	}
	return err
}

// BecameLeader is the message that a node logs, with the term, when it starts to lead.
const BecameLeader = "became leader"

// Claim returns the term in a JSON log line whose message is [BecameLeader].
func Claim(line []byte) (term uint64, ok bool) {
	var entry struct {
		Msg  string
		Term uint64
	}
	if !bytes.Contains(line, []byte(BecameLeader)) || json.Unmarshal(line, &entry) != nil || entry.Msg != BecameLeader {
		return 0, false
	}
	return entry.Term, true
}
