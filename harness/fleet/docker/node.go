package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/node"
)

// dockerNode is a node that the agents of its pod run.
type dockerNode struct {
	*nodeagent.Node
	pod    *pod
	parent atomic.Pointer[agent] // of its current process
}

var _ interface {
	nodehost.Features
	node.DiskCopier
	node.Process
	node.ProgramReporter
	node.Unplugger
	node.RemoteClock // for the times at which holders lose their locks
} = (*dockerNode)(nil)

// Launch implements [node.Fleet].
func (f *Fleet) Launch(ctx context.Context, s node.Spec, log io.Writer) (node.Node, error) {
	host := nodehost.Config{
		DataDir: nodeagent.DataDir, Scratch: nodeagent.ScratchDir + "/node", Can: f.Can(),
		Failpoints: nodehost.PrivateFailpoints, Speed: f.speed, Origin: f.origin.Add(f.ahead),
	}
	if f.can(capability.NodeDisk) {
		host.Backing = nodeagent.ScratchDir + "/disk"
	}
	n := &dockerNode{pod: f.pods[s.Name]}
	n.Node = nodeagent.NewNode(s, nodeagent.NodeConfig{
		Host: host, Addr: func(port string) string { return n.pod.reach[port] }, Log: log, Lose: f.lose,
		Locate: func(ctx context.Context, s node.Spec) (*nodeagent.Conn, node.Spec, error) { return f.locate(ctx, n, s) },
	})
	f.mu.Lock()
	closed := f.closed
	f.nodes = append(f.nodes, n)
	f.mu.Unlock()
	if closed {
		return nil, errors.New("the fleet is closed")
	}
	return n, n.Start(ctx)
}

// locate implements [nodeagent.NodeConfig].Locate.
func (f *Fleet) locate(ctx context.Context, n *dockerNode, s node.Spec) (_ *nodeagent.Conn, _ node.Spec, err error) {
	a := n.pod.agent
	if other, ok := f.versions[s.Command[0]]; ok {
		s.Command = append([]string{other.path}, s.Command[1:]...)
		if a, err = f.agentIn(ctx, n.pod, other.image); err != nil {
			return nil, s, err
		}
	} else if s.Self {
		s.Command = append([]string{nodeagent.Program}, s.Command...)
	}
	n.parent.Store(a)
	return a.conn, s, nil
}

// Pid implements [node.Process]. It is 0 unless the engine runs on this machine's kernel.
func (n *dockerNode) Pid() int {
	inner, parent := n.RemotePid(), n.parent.Load()
	if inner == 0 || parent.pid == 0 {
		return 0
	}
	// A process may end at any time, so errors only mean that it is not found.
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", parent.pid))
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			status, _ := os.ReadFile("/proc/" + child + "/status")
			if ids := innermostPid.FindSubmatch(status); ids != nil && string(ids[1]) == strconv.Itoa(inner) {
				pid, _ := strconv.Atoi(child)
				return pid
			}
		}
	}
	return 0
}

var innermostPid = regexp.MustCompile(`(?m)^NSpid:.*\s(\d+)$`)

// Unplug implements [node.Unplugger]: the node's interface goes down.
func (n *dockerNode) Unplug(ctx context.Context) error {
	return nodeagent.Do(ctx, n.pod.conn, "Container.SetPlugged", false)
}

// Plug implements [node.Unplugger].
func (n *dockerNode) Plug(ctx context.Context) error {
	return nodeagent.Do(ctx, n.pod.conn, "Container.SetPlugged", true)
}
