package redis

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// scripted listens on loopback and answers each command with the reply whose key is a prefix of it.
func scripted(t *testing.T, replies map[string]string) string {
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var serving sync.WaitGroup
	t.Cleanup(func() {
		require.NoError(t, l.Close())
		serving.Wait()
	})
	serving.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			serving.Go(func() { answer(conn, replies) })
		}
	})
	return l.Addr().String()
}

func answer(conn net.Conn, replies map[string]string) {
	defer conn.Close()
	for in := bufio.NewScanner(conn); in.Scan(); {
		var count int
		if _, err := fmt.Sscanf(in.Text(), "*%d", &count); err != nil {
			return
		}
		var words []string
		for len(words) < count && in.Scan() && in.Scan() { // the length, then the word
			words = append(words, in.Text())
		}
		reply := "-ERR unknown command\r\n"
		for command, r := range replies {
			if strings.HasPrefix(strings.Join(words, " "), command) {
				reply = r
			}
		}
		fmt.Fprint(conn, reply)
	}
}

func bulk(text string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text) }

func array(texts ...string) string {
	reply := fmt.Sprintf("*%d\r\n", len(texts))
	for _, text := range texts {
		reply += bulk(text)
	}
	return reply
}

// forwarded is a node whose ports the controller reaches at other addresses than its peers do.
type forwarded struct {
	node.Node
	addrs map[string]string
}

func (forwarded) Name() string              { return "n1" }
func (n forwarded) Addr(port string) string { return n.addrs[port] }

func TestClientsReachAPrimaryBehindForwardedPorts(t *testing.T) {
	// The address that the member announces leads to a server that refuses every command.
	host, port, err := net.SplitHostPort(scripted(t, nil))
	require.NoError(t, err)
	_, sentinelPort, err := net.SplitHostPort(scripted(t, nil))
	require.NoError(t, err)
	n := forwarded{addrs: map[string]string{
		portServer: scripted(t, map[string]string{
			"info replication": bulk("role:master\r\n"), "info server": bulk("tcp_port:" + port + "\r\n"),
			"config get bind": array("bind", host), "get key": bulk("7"),
		}),
		portSentinel: scripted(t, map[string]string{
			"info server": bulk("tcp_port:" + sentinelPort + "\r\n"), "sentinel sentinels": array(),
			"sentinel get-master-addr-by-name": array(host, port),
			"sentinel master": array(
				"flags", "master", "num-slaves", "2", "num-other-sentinels", "2", "ip", host, "port", port),
		}),
	}}
	target := &Target{}
	require.NoError(t, target.Ready(t.Context(), n))

	client, err := target.Dial(t.Context(), n)
	require.NoError(t, err)
	defer client.Close()
	value, _, err := client.(*Client).Read(t.Context(), "key")
	require.NoError(t, err)
	require.Equal(t, "7", *value)

	status, err := target.Status(t.Context(), n)
	require.NoError(t, err)
	require.Equal(t, "n1", status.Leader)
	require.Equal(t, n.Addr(portSentinel), target.addresses.find(net.JoinHostPort(host, sentinelPort)).reachable,
		"clients hear of other sentinels by their announced addresses too")
}
