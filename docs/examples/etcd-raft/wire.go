package main

import (
	"encoding/gob"
	"net"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// wire carries messages between nodes, and may lose any.
type wire struct {
	id        uint64
	received  chan *raftpb.Message
	snapshots chan uint64                     // the nodes that a snapshot was sent to
	queues    map[uint64]chan *raftpb.Message // by the number of the node
}

// listen starts receiving and sending messages.
func listen(id uint64, peers map[uint64]string) (*wire, error) {
	listener, err := net.Listen("tcp", peers[numberOf(id)])
	if err != nil {
		return nil, err
	}
	w := &wire{id, make(chan *raftpb.Message, 256), make(chan uint64, 256), map[uint64]chan *raftpb.Message{}}
	for peer, addr := range peers {
		if peer != numberOf(id) {
			w.queues[peer] = make(chan *raftpb.Message, 256)
			go w.carry(addr, w.queues[peer])
		}
	}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go w.receive(conn)
		}
	}()
	return w, nil
}

func (w *wire) send(messages []*raftpb.Message) {
	for _, m := range messages {
		select {
		case w.queues[numberOf(m.GetTo())] <- m:
		default: // the queue is full: drop the message
			if m.GetType() == raftpb.MsgSnap {
				w.sent(m.GetTo())
			}
		}
	}
}

func (w *wire) receive(conn net.Conn) {
	defer conn.Close()
	for stream := gob.NewDecoder(conn); ; {
		var data []byte
		m := new(raftpb.Message)
		if stream.Decode(&data) != nil || proto.Unmarshal(data, m) != nil {
			return
		}
		if m.GetTo() == w.id { // a replacement must not answer for the former member at its address
			w.received <- m
		}
	}
}

// carry sends messages to one node.
func (w *wire) carry(addr string, queue <-chan *raftpb.Message) {
	var conn net.Conn
	var stream *gob.Encoder
	for m := range queue {
		data, err := proto.Marshal(m)
		if err == nil && conn == nil {
			if conn, err = net.DialTimeout("tcp", addr, 200*time.Millisecond); err == nil {
				stream = gob.NewEncoder(conn)
			} else {
				conn = nil
			}
		}
		if err == nil {
			_ = conn.SetWriteDeadline(time.Now().Add(time.Second))
			if err = stream.Encode(data); err != nil {
				conn.Close()
				conn = nil
			}
		}
		if m.GetType() == raftpb.MsgSnap {
			w.sent(m.GetTo())
		}
	}
}

// sent reports that a snapshot was sent or dropped.
func (w *wire) sent(to uint64) {
	go func() { w.snapshots <- to }() // the caller may be the channel's reader
}
