package nodeagent

import (
	"context"
	"errors"
	"io"
	"net/rpc"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/node"
)

// anAgent serves a node behind a pair of pipes. hangUp ends the agent's input, and waits until it has ended.
func anAgent(t *testing.T) (conn *Conn, hangUp func()) {
	service, server := NewService(), rpc.NewServer()
	require.NoError(t, server.RegisterName("Node", service))
	input, requests := io.Pipe()
	answers, output := io.Pipe()
	ended := make(chan error, 1)
	go func() {
		ended <- errors.Join(Serve(context.Background(), server, input, output), output.Close(), service.Close())
	}()
	hangUp = sync.OnceFunc(func() { require.NoError(t, errors.Join(requests.Close(), <-ended)) })
	t.Cleanup(hangUp)
	conn, err := Connect("the agent", io.MultiReader(strings.NewReader("welcome\n"), answers), requests)
	require.NoError(t, err)
	return conn, hangUp
}

// shellNode is a node that runs scripts in its data directory.
type shellNode struct {
	*Node
	t      *testing.T
	dir    string
	next   *Conn // the agent of the next start
	hangUp func()
	output chunks
	lost   chan error
}

// chunks delivers a node's output.
type chunks chan string

func (c chunks) Write(p []byte) (int, error) {
	if len(p) > 0 {
		c <- string(p)
	}
	return len(p), nil
}

func newShellNode(t *testing.T) *shellNode {
	n := &shellNode{t: t, dir: filepath.Join(t.TempDir(), "data"), output: make(chunks, 1<<12), lost: make(chan error, 1)}
	n.next, n.hangUp = anAgent(t)
	n.Node = NewNode(node.Spec{Name: "n1"}, NodeConfig{
		Host: nodehost.Config{DataDir: n.dir, Scratch: n.dir, Can: []capability.Name{capability.NodeClock}},
		Log:  n.output, Lose: func(err error) { n.lost <- err },
		Locate: func(_ context.Context, s node.Spec) (*Conn, node.Spec, error) { return n.next, s, nil },
	})
	return n
}

func (n *shellNode) start(s node.Spec, script string) error {
	s.Dir, s.Command = n.dir, []string{"sh", "-c", script}
	n.LaunchAs(s)
	return n.Start(n.t.Context())
}

// run runs a script to its end, and returns the output that has arrived by then.
func (n *shellNode) run(s node.Spec, script string) string {
	require.NoError(n.t, n.start(s, script))
	<-n.Exited()
	var all strings.Builder
	for len(n.output) > 0 {
		all.WriteString(<-n.output)
	}
	return all.String()
}

const forever = "exec tail -f /dev/null"

// An agent stays alive after its greeting, so the refusal must not wait for its end.
func TestAnotherVersionIsRefusedAtOnce(t *testing.T) {
	output := io.MultiReader(strings.NewReader("sunder agent 2\n"), iotest.ErrReader(errors.New("read too far")))
	_, err := Connect("h1", output, nil)
	require.ErrorIs(t, err, ErrNoAgent)
	require.ErrorContains(t, err, `on h1: it says "sunder agent 2"`)

	_, err = Connect("h1", strings.NewReader("sunder agent is not installed\n"), nil)
	require.EqualError(t, err, "no agent of this version started on h1")
}

func TestAllOutputArrivesBeforeTheExit(t *testing.T) {
	n := newShellNode(t)
	for range 3 {
		require.Equal(t, strings.Repeat("line\n", 2000), n.run(node.Spec{}, "for i in $(seq 2000); do echo line; done"))
	}
}

func TestMetadataIsLostOnlyOnADiskThatCanFail(t *testing.T) {
	n := newShellNode(t)
	n.run(node.Spec{}, "true")
	_, err := n.LoseMetadata(1, nil)
	require.ErrorContains(t, err, "its disk cannot fail")
	require.ErrorIs(t, err, capability.ErrUnsupported)
}

func TestAFailedStartCanBeRepeated(t *testing.T) {
	n := newShellNode(t)
	s := node.Spec{Prepare: [][]string{{"sh", "-c", "test -e tried && echo prepared || { touch tried; false; }"}}}
	require.ErrorContains(t, n.start(s, "true"), "prepare: sh")
	require.False(t, n.Runs("sh"))
	require.Equal(t, "prepared\n", n.run(s, "true"))
}

// A stop that is given up must end at the agent too, where it would block the kill.
func TestAKillAfterAnIgnoredStop(t *testing.T) {
	n := newShellNode(t)
	require.NoError(t, n.start(node.Spec{}, `trap 'echo ignored' TERM; (`+forever+`) & echo up; while :; do wait; done`))
	require.Equal(t, "up\n", <-n.output)
	ctx, giveUp := context.WithCancel(t.Context())
	go func() {
		<-n.output
		giveUp()
	}()
	require.ErrorContains(t, n.Stop(ctx), context.Canceled.Error())
	require.True(t, n.Runs("sh"))
	require.NoError(t, n.Kill(t.Context()))
	require.Zero(t, n.RemotePid())
}

func TestALostAgentIsNotAnExit(t *testing.T) {
	n := newShellNode(t)
	require.NoError(t, n.start(node.Spec{}, forever))
	require.NoError(t, n.Pause(t.Context()))
	pid := n.RemotePid()
	n.hangUp()
	require.ErrorIs(t, syscall.Kill(pid, 0), syscall.ESRCH, "the node ends with its agent")
	require.Error(t, n.Kill(t.Context()))
	require.True(t, n.process().running())
	require.Nil(t, n.FailDisk(""))
	require.ErrorContains(t, <-n.lost, "the state of a disk is unknown")
	n.Disconnected()
	<-n.Exited()
}

func TestAMoveKeepsFilesAndLastingFaults(t *testing.T) {
	n := newShellNode(t)
	first := n.next
	second, _ := anAgent(t)
	s := node.Spec{Prepare: [][]string{{"sh", "-c", "echo once >>file"}}}
	t.Setenv(clock.Env, n.run(s, `printf %s "$`+clock.Env+`"`))
	for i, agent := range []*Conn{second, first} {
		rate := 2 << i
		seen, err := n.SetClock(clock.Setting{Rate: float64(rate)})
		require.NoError(t, err)
		old := n.next
		n.next = agent
		require.Equal(t, "once\n", n.run(s, "cat file"))
		require.ErrorContains(t, Do(t.Context(), old, "Node.Accept", None{}), "the agent has no node")

		require.False(t, seen())
		page, err := clock.Own()
		require.NoError(t, err)
		require.Equal(t, time.Second/time.Duration(rate), page.Real(time.Second))
		require.True(t, seen())
		require.NoError(t, page.Close())
	}
}

func TestANodeReturnsAfterAFailedMove(t *testing.T) {
	n := newShellNode(t)
	n.run(node.Spec{}, "echo kept >file")
	first := n.next
	n.next, _ = anAgent(t)
	require.ErrorContains(t, n.start(node.Spec{DataDir: t.TempDir()}, "true"), "outside")
	n.next = first
	require.Equal(t, "kept\n", n.run(node.Spec{}, "cat file"))
}
