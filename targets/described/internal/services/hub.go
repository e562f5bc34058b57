package services

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"

	"github.com/sunder-dev/sunder/harness/node"
)

// Path is where a bridge accepts the hub. After the response, the connection carries Maelstrom's messages.
const Path = "/services"

// A Hub serves the programs of one cluster at a time. The zero value is ready for use.
type Hub struct {
	mu    sync.Mutex
	state *state
	links map[string]*link // by node
}

type link struct {
	node node.Node
	open bool
}

// Connect serves a node's requests until its bridge exits. It does nothing if the node is being served. A node that
// replaces another of the same name belongs to a new cluster, whose services start empty.
func (h *Hub) Connect(ctx context.Context, n node.Node) error {
	l, s := h.claim(n)
	if l == nil {
		return nil
	}
	release := func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		l.open = false
	}
	conn, requests, err := dial(ctx, n.Addr("client"))
	if err != nil {
		release()
		return fmt.Errorf("connect the services: %w", err)
	}
	go func() {
		defer release()
		defer conn.Close()
		h.serve(s, requests, conn)
	}()
	return nil
}

// claim returns the link that the caller must open, or nil if it is open.
func (h *Hub) claim(n node.Node) (*link, *state) {
	h.mu.Lock()
	defer h.mu.Unlock()
	l := h.links[n.Name()]
	switch {
	case h.state == nil || l != nil && l.node != n:
		h.state, h.links = newState(), map[string]*link{}
	case l != nil && l.open:
		return nil, nil
	}
	l = &link{node: n, open: true}
	h.links[n.Name()] = l
	return l, h.state
}

func dial(ctx context.Context, addr string) (net.Conn, io.Reader, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+Path, nil)
	if err != nil {
		return nil, nil, err
	}
	// Keep-alive probes are off, because they would close the connection during a long fault.
	conn, err := (&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, nil, err
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	reader := bufio.NewReader(conn)
	var response *http.Response
	if err = request.Write(conn); err == nil {
		response, err = http.ReadResponse(reader, request)
	}
	if err == nil {
		err = response.Body.Close()
		if response.StatusCode != http.StatusSwitchingProtocols {
			err = fmt.Errorf("%s is answered with %d", Path, response.StatusCode)
		}
	}
	if !stop() || err != nil {
		conn.Close()
		return nil, nil, errors.Join(err, ctx.Err())
	}
	return conn, reader, nil
}

type message[B any] struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body B      `json:"body"`
}

// serve answers requests until the connection ends. The bridge has checked their form and their length.
func (h *Hub) serve(s *state, requests io.Reader, replies io.Writer) {
	decoder, encoder := json.NewDecoder(requests), json.NewEncoder(replies)
	for {
		var m message[json.RawMessage]
		if decoder.Decode(&m) != nil {
			return
		}
		h.mu.Lock()
		answer := s.handle(m.Dest, m.Src, m.Body)
		h.mu.Unlock()
		if encoder.Encode(message[reply]{m.Dest, m.Src, answer}) != nil {
			return
		}
	}
}
