//go:build integration

package netns

import (
	"context"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/digest"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// tapOutput delivers a digest's messages and losses.
type tapOutput chan any

func (o tapOutput) Record(from string, m history.Message) {
	o <- [3]any{from + ">" + m.To, m.Type, m.Term}
}
func (o tapOutput) Lost(why string)   { o <- why }
func (tapOutput) Whole(uint64)        {}
func (tapOutput) Granted(string)      {}
func (tapOutput) Acknowledged(string) {}
func (tapOutput) Committed(string)    {}

// connected returns a fleet with a tap that is not being read yet, and a connection from n1 to n2's peer port.
func connected(t *testing.T) (read func(), out tapOutput, client, server net.Conn) {
	f, names := New(t.TempDir(), os.Args[0]), node.Names(2)
	t.Cleanup(func() { require.NoError(t, f.Close()) })
	require.NoError(t, f.Plan(t.Context(), names, []string{"peer"}))
	out = make(tapOutput, 8)
	loop, err := f.Tap(target.RaftWire{Protocol: target.HashicorpRaft}, names, digest.New(names, time.Now(), false, out))
	require.NoError(t, err)
	var listener net.Listener
	addr := f.addrs("n2")["peer"]
	require.NoError(t, f.places["n2"].thread.Do(func() (err error) { listener, err = net.Listen("tcp4", addr); return err }))
	defer listener.Close()
	require.NoError(t, f.places["n1"].thread.Do(func() (err error) { client, err = net.Dial("tcp4", addr); return err }))
	server, err = listener.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { client.Close(); server.Close() })
	return func() {
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { loop(ctx); close(done) }()
		t.Cleanup(func() { cancel(); <-done })
	}, out, client, server
}

func TestTapSeesBothDirections(t *testing.T) {
	read, out, client, server := connected(t)
	read()
	_, err := client.Write([]byte("\x01\x81\xa4Term\x07"))
	require.NoError(t, err)
	require.Equal(t, [3]any{"n1>n2", history.MessageRequestVote, uint64(7)}, <-out)
	_, err = server.Write([]byte("\xa0\x81\xa7Granted\xc3"))
	require.NoError(t, err)
	require.Equal(t, [3]any{"n2>n1", history.MessageVote, uint64(7)}, <-out)
}

// beyondBuffer is more than the ring and its buffer hold.
const beyondBuffer = 4 * ringBytes

// A full ring delays no traffic, and the loss is reported before anything else.
func TestTapReportsAFullRing(t *testing.T) {
	read, out, client, server := connected(t)
	go func() {
		_, _ = client.Write(append([]byte("\x01\x81\xa4Term\x07"), make([]byte, beyondBuffer)...))
		client.Close()
	}()
	n, err := server.(*net.TCPConn).WriteTo(io.Discard)
	require.NoError(t, err)
	require.Greater(t, n, int64(beyondBuffer))
	read()
	require.Contains(t, <-out, "the kernel dropped")
}
