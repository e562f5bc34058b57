//go:build integration

package netns

import (
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// twoNodes returns a fleet without processes, the link from n1 to n2, and a function that impairs that link.
func twoNodes(t *testing.T) (*Fleet, node.Link, func(node.Impairment)) {
	f, l := New(t.TempDir(), ""), node.Link{From: "n1", To: "n2"}
	t.Cleanup(func() { require.NoError(t, f.Close()) })
	require.NoError(t, f.Plan(t.Context(), node.Names(2), []string{"peer"}))
	return f, l, func(i node.Impairment) {
		require.NoError(t, f.Shape(t.Context(), map[node.Link]node.Impairment{l: i}))
	}
}

// Datagrams are never sent again, so those that arrive after the heal were held.
func TestHeldPacketsArriveInOrder(t *testing.T) {
	f, l, impair := twoNodes(t)
	at := net.UDPAddrFromAddrPort(netip.AddrPortFrom(f.places[l.To].addr, 9099))
	var from, to *net.UDPConn
	require.NoError(t, f.places[l.To].thread.Do(func() (err error) { to, err = net.ListenUDP("udp4", at); return err }))
	defer to.Close()
	require.NoError(t, f.places[l.From].thread.Do(func() (err error) { from, err = net.DialUDP("udp4", nil, at); return err }))
	defer from.Close()
	a := &arrivals{}
	go a.read(to)

	const sent, size = 100, 4 + 28 // with headers
	impair(node.Impairment{Hold: true})
	var want []uint32
	for i := range uint32(sent) {
		_, err := from.Write(binary.BigEndian.AppendUint32(nil, i))
		require.NoError(t, err)
		want = append(want, i)
	}
	require.Eventually(t, func() bool {
		now, err := f.Traffic(t.Context(), []node.Link{l})
		return err == nil && now[l] == node.Traffic{Held: sent * size}
	}, 10*time.Second, time.Millisecond)
	require.Zero(t, a.count())
	impair(node.Impairment{})
	require.Eventually(t, func() bool { return a.count() == sent }, 10*time.Second, time.Millisecond)
	require.Equal(t, want, a.order)
}

// stream writes size bytes to a new TCP connection every few milliseconds, and counts the messages that arrive.
func stream(t *testing.T, f *Fleet, l node.Link, port uint16, size int) (received *atomic.Int64) {
	at := netip.AddrPortFrom(f.places[l.To].addr, port).String()
	var listener net.Listener
	var from net.Conn
	require.NoError(t, f.places[l.To].thread.Do(func() (err error) { listener, err = net.Listen("tcp4", at); return err }))
	defer listener.Close()
	require.NoError(t, f.places[l.From].thread.Do(func() (err error) { from, err = net.Dial("tcp4", at); return err }))
	to, err := listener.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { from.Close(); to.Close() })
	go func() {
		for range time.Tick(5 * time.Millisecond) {
			if _, err := from.Write(make([]byte, size)); err != nil {
				return
			}
		}
	}()
	received = new(atomic.Int64)
	go func() {
		for message := make([]byte, size); ; received.Add(1) {
			if _, err := io.ReadFull(to, message); err != nil {
				return
			}
		}
	}()
	return received
}

func TestOneConnectionIsHeldWhileAnotherPasses(t *testing.T) {
	f, l, impair := twoNodes(t)
	streams := []*atomic.Int64{stream(t, f, l, 9001, 5000), stream(t, f, l, 9002, 50)}
	flows := func(received *atomic.Int64) {
		enough := received.Load() + 20
		require.Eventually(t, func() bool { return received.Load() >= enough }, 10*time.Second, time.Millisecond)
	}
	stalled := func() uint64 {
		now, err := f.Traffic(t.Context(), []node.Link{l})
		require.NoError(t, err)
		return now[l].Stalled
	}
	for i, held := range streams {
		other, before := streams[1-i], stalled()
		impair(node.Impairment{HoldConnection: i + 1})
		require.Eventually(t, func() bool { return stalled() > before }, 10*time.Second, time.Millisecond)
		flows(other) // meanwhile, the receiver reads what arrived before the hold
		stuck := held.Load()
		flows(other)
		require.Equal(t, stuck, held.Load())
		impair(node.Impairment{})
		flows(held)
	}
}
