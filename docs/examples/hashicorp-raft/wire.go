package main

import (
	"encoding/json"
	"net"
	"net/http"
	"time"

	"github.com/hashicorp/raft"
)

// Nodes multiplex one port, as Consul does: the first byte of a connection selects its protocol.
const (
	forRaft    = 'r'
	forCommand = 'c' // one forwarded command and its result
)

// layer is a raft.StreamLayer that receives the port's Raft connections.
type layer struct {
	net.Listener
	incoming chan net.Conn
}

func (l layer) Accept() (net.Conn, error) { return <-l.incoming, nil }

func (l layer) Dial(addr raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	conn, err := net.DialTimeout("tcp", string(addr), timeout)
	if err == nil {
		_, err = conn.Write([]byte{forRaft})
	}
	return conn, err
}

// forwarded is the leader's response to a forwarded command.
type forwarded struct {
	Code   int
	Result result
}

// receive dispatches incoming connections by their first byte.
func (l layer) receive(apply func(command) (int, result)) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return
		}
		go func() {
			purpose := []byte{0}
			if _, err := conn.Read(purpose); err == nil && purpose[0] == forRaft {
				l.incoming <- conn
				return
			}
			defer conn.Close()
			var c command
			if json.NewDecoder(conn).Decode(&c) == nil {
				code, out := apply(c)
				_ = json.NewEncoder(conn).Encode(forwarded{code, out}) // on an error, the sender reports an unknown outcome
			}
		}()
	}
}

// forward sends a command to the leader. Once connected, any error leaves the outcome unknown.
func forward(leader raft.ServerAddress, c command) (code int, out result) {
	conn, err := net.DialTimeout("tcp", string(leader), time.Second)
	if err != nil {
		return http.StatusServiceUnavailable, out
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(2 * time.Second))
	var answer forwarded
	if _, err := conn.Write([]byte{forCommand}); err != nil || json.NewEncoder(conn).Encode(c) != nil ||
		json.NewDecoder(conn).Decode(&answer) != nil {
		return http.StatusGatewayTimeout, out
	}
	return answer.Code, answer.Result
}
