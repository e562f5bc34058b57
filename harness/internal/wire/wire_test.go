package wire

import (
	"encoding/binary"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"pgregory.net/rapid"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var nodes = []netip.Addr{netip.MustParseAddr("10.77.0.11"), netip.MustParseAddr("10.77.0.12")}

const peerPort = 7001

// link plays a connection from node 0 to node 1, and keeps what the assembler finds.
type link struct {
	*Assembler
	port     uint16
	seq      [2]uint32 // of the next byte from each node
	now      time.Time
	messages []string
	lost     []string
}

const client, server = 0, 1

func newLink(t interface{ Cleanup(func()) }, p Protocol) *link {
	l := &link{port: 40000, now: time.Unix(1000, 0)}
	l.Assembler = NewAssembler(nodes, peerPort, p, l)
	t.Cleanup(l.Close)
	l.connect(math.MaxUint32 - 20) // so that the sequence numbers wrap around
	return l
}

func (l *link) Lost(why string) { l.lost = append(l.lost, why) }

func (l *link) Message(m Message) {
	text := fmt.Sprintf("%d: %s term %d at %d/%d commit %d", m.From, m.Type, m.Term, m.Index, m.LogTerm, m.Commit)
	for _, e := range m.Entries {
		text += fmt.Sprintf(" [%d/%d after %d: %x]", e.Index, e.Term, e.PrevTerm, e.Sum)
	}
	l.messages = append(l.messages, text)
}

func (l *link) connect(isn uint32) {
	for from := range 2 {
		l.segment(from, isn, flagSYN, nil)
		l.seq[from] = isn + 1
	}
}

func (l *link) segment(from int, seq uint32, flags byte, data []byte) {
	ports := [2]uint16{l.port, peerPort}
	ip := make([]byte, 40, 40+len(data))
	ip[0], ip[9], ip[32], ip[33] = 0x45, 6, 5<<4, flags
	copy(ip[12:], nodes[from].AsSlice())
	copy(ip[16:], nodes[1-from].AsSlice())
	binary.BigEndian.PutUint16(ip[20:], ports[from])
	binary.BigEndian.PutUint16(ip[22:], ports[1-from])
	binary.BigEndian.PutUint32(ip[24:], seq)
	ip = append(ip, data...)
	l.Packet(l.now, ip)
	clear(ip) // as the ring is reused
}

func (l *link) write(from int, data []byte) {
	l.segment(from, l.seq[from], 0, data)
	l.seq[from] += uint32(len(data))
}

// turn is what one side of a connection writes, and the message that its last byte completes, if any.
type turn struct {
	from int
	data []byte
	want string
}

// converse checks that each message is emitted with its last byte, and neither earlier nor later.
func converse(t *testing.T, p Protocol, turns []turn) {
	l := newLink(t, p)
	for i, turn := range turns {
		l.messages = nil
		for b := range slices.Chunk(turn.data, 1) {
			require.Empty(t, l.messages, "turn %d", i)
			l.write(turn.from, b)
		}
		if turn.want == "" {
			require.Empty(t, l.messages, "turn %d", i)
		} else {
			require.Equal(t, []string{turn.want}, l.messages, "turn %d", i)
		}
		require.Empty(t, l.lost, "turn %d", i)
	}
}

// However the segments are cut, ordered and repeated, the messages are the same.
func TestReassembly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p, turns := Protocol(etcdDecoder), etcdAppends()
		if rapid.Bool().Draw(t, "hashicorp") {
			p, turns = hashicorpDecoder("\x01"), hashicorpTurns()
		}
		l := newLink(t, p)
		var want []string
		for _, turn := range turns {
			var pieces [][2]int
			for at := 0; at < len(turn.data); {
				end := rapid.IntRange(at+1, len(turn.data)).Draw(t, "end")
				pieces = append(pieces, [2]int{rapid.IntRange(0, at).Draw(t, "overlap"), end}, [2]int{at, end})
				at = end
			}
			for _, piece := range rapid.Permutation(pieces).Draw(t, "order") {
				l.segment(turn.from, l.seq[turn.from]+uint32(piece[0]), 0, turn.data[piece[0]:piece[1]])
			}
			l.seq[turn.from] += uint32(len(turn.data))
			if turn.want != "" {
				want = append(want, turn.want)
			}
		}
		require.Equal(t, want, l.messages)
		require.Empty(t, l.lost)
	})
}

func TestConnections(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	vote := rpc(rpcRequestVote, map[string]any{"Term": 2})
	for name, test := range map[string]struct {
		play     func(l *link)
		messages int
		lost     string
	}{
		"a repeated SYN": {func(l *link) {
			l.write(client, vote[:3])
			l.segment(client, math.MaxUint32-20, flagSYN, nil)
			l.write(client, vote[3:])
		}, 1, ""},
		"the same ports again": {func(l *link) { l.write(client, vote[:3]); l.connect(7); l.write(client, vote) }, 1, ""},
		"a hole":               {func(l *link) { l.seq[client]++; l.write(client, vote) }, 0, ""},
		"data after its end": {func(l *link) {
			l.segment(server, 0, flagRST, nil)
			l.now = l.now.Add(2 * linger)
			l.write(client, vote)
		}, 0, ""},
		"a long silence": {func(l *link) { l.now = l.now.Add(time.Hour); l.write(client, vote) }, 1, ""},
		"garbage":        {func(l *link) { l.write(client, []byte{9}); l.write(client, vote) }, 0, "unknown request type 9"},
		"a hole that stays": {func(l *link) {
			l.seq[client]++
			for range maxHeld>>20 + 1 {
				l.write(client, make([]byte, 1<<20))
			}
		}, 0, "too much of it is incomplete"},
		"an endless message": {func(l *link) {
			l.write(client, []byte("\x00\x81\xa1x\xdb\x7f\xff\xff\xff"))
			for range maxHeld>>20 + 1 {
				l.write(client, make([]byte, 1<<20))
			}
		}, 0, "too much of it is incomplete"},
		"a large snapshot": {func(l *link) {
			l.write(client, rpc(rpcInstallSnapshot, map[string]any{"Term": 2, "Size": 2 * maxHeld}))
			for range 2 * maxHeld >> 20 {
				l.write(client, make([]byte, 1<<20))
			}
			l.write(client, vote)
		}, 2, ""},
		"many connections": {func(l *link) {
			for range maxConns {
				l.port++
				l.connect(1)
			}
		}, 0, "connections were open"},
		"many connections that are dialed again": {func(l *link) {
			for range maxConns {
				l.port++
				l.segment(client, 1, flagSYN, nil)
				l.segment(server, 0, flagRST, nil)
				l.segment(client, 1, flagSYN, nil)
			}
		}, 0, "connections were open"},
		"many refused connections": {func(l *link) {
			idle := l.port
			l.now = l.now.Add(time.Second)
			for range maxConns {
				l.port++
				l.segment(client, 1, flagSYN, nil)
				l.segment(server, 0, flagRST, nil)
			}
			l.port = idle
			l.write(client, vote)
		}, 1, ""},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLink(t, hashicorpDecoder(""))
			test.play(l)
			require.Len(t, l.messages, test.messages)
			if test.lost == "" {
				require.Empty(t, l.lost)
			} else {
				require.Contains(t, fmt.Sprint(l.lost), test.lost)
			}
			l.Close()
			require.Zero(t, l.held)
		})
	}
}

func TestOtherProtocols(t *testing.T) {
	const hello = "\x16\x03\x01"
	for name, test := range map[string]struct {
		protocol Protocol
		data     string
		tls      bool
	}{
		"etcd with TLS":       {etcdDecoder, hello, true},
		"etcd's gRPC":         {etcdDecoder, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00", false},
		"hashicorp with TLS":  {hashicorpDecoder(""), hello, true},
		"TLS after a prefix":  {hashicorpDecoder("r"), "r" + hello, true},
		"Consul with TLS":     {hashicorpDecoder("\x01"), "\x03" + hello, true},
		"Consul's other RPCs": {hashicorpDecoder("\x01"), "\x04\x00\x01", false},
	} {
		l := newLink(t, test.protocol)
		l.write(client, []byte(test.data))
		require.Empty(t, l.conns, name)
		if test.tls {
			require.Equal(t, []string{"a connection could not be read: it is encrypted with TLS"}, l.lost, name)
		} else {
			require.Empty(t, l.lost, name)
		}
	}
}

// fuzzProtocol checks that a decoder survives anything, and that its messages do not depend on the size of segments.
func fuzzProtocol(f *testing.F, p Protocol, seeds ...[]turn) {
	for _, turns := range seeds {
		var sides [2][]byte
		for _, turn := range turns {
			sides[turn.from] = append(sides[turn.from], turn.data...)
		}
		f.Add(sides[client], sides[server], uint8(7))
	}
	f.Fuzz(func(t *testing.T, requests, responses []byte, size uint8) {
		whole, cut := newLink(t, p), newLink(t, p)
		for from, data := range [][]byte{requests, responses} {
			whole.write(from, data)
			for piece := range slices.Chunk(data, int(size)+1) {
				cut.write(from, piece)
			}
		}
		if len(whole.lost)+len(cut.lost) == 0 {
			require.Equal(t, whole.messages, cut.messages)
		}
		whole.Close()
		require.Zero(t, whole.held)
	})
}

func FuzzEtcd(f *testing.F) { fuzzProtocol(f, etcdDecoder, etcdAppends(), etcdMessages(), etcdPosts()) }

func FuzzHashicorp(f *testing.F) { fuzzProtocol(f, hashicorpDecoder("\x01"), hashicorpTurns()) }

func FuzzPacket(f *testing.F) {
	f.Add([]byte("\x45\x00\x00\x00\x00\x00\x00\x00\x00\x06\x00\x00\x0a\x4d\x00\x0b\x0a\x4d\x00\x0c" +
		"\x9c\x40\x1b\x59\x00\x00\x00\x01\x00\x00\x00\x00\x50\x00\x00\x00\x00\x00\x00\x00data"))
	f.Fuzz(func(t *testing.T, ip []byte) {
		l := newLink(t, etcdDecoder)
		l.Packet(l.now, ip)
		l.Close()
		require.Zero(t, l.held)
	})
}

// discard is a sink that counts messages.
type discard struct{ messages int }

func (d *discard) Message(Message) { d.messages++ }
func (*discard) Lost(why string)   { panic(why) }

// BenchmarkAppend measures the cost of one packet with an append of one entry.
func BenchmarkAppend(b *testing.B) {
	data := string(make([]byte, 200))
	for name, c := range map[string]struct {
		protocol Protocol
		opening  []turn
		append   turn
		answer   []byte
	}{
		"etcd": {etcdDecoder, etcdAppends()[:2], turn{from: server, data: chunk(tagEntries, 1, sized(entry(4, 2, data)), 3)}, nil},
		"hashicorp": {hashicorpDecoder(""), nil, turn{from: client, data: rpc(rpcAppendEntries, map[string]any{
			"Term": 2, "Entries": []any{map[string]any{"Index": 4, "Term": 2, "Data": data}},
		})}, response("", "Success", true)},
	} {
		b.Run(name, func(b *testing.B) {
			l, sink := newLink(b, c.protocol), &discard{}
			l.sink = sink
			for _, turn := range c.opening {
				l.write(turn.from, turn.data)
			}
			b.ReportAllocs()
			for b.Loop() {
				l.write(c.append.from, c.append.data)
				l.write(server, c.answer)
			}
			require.GreaterOrEqual(b, sink.messages, b.N)
		})
	}
}

func TestTrafficAfterALoss(t *testing.T) {
	vote := append([]byte("r"), rpc(rpcRequestVote, map[string]any{"Term": 2})...)
	nothing := func(*link) {}
	for name, tt := range map[string]struct {
		before, after func(*link)
		broken        int // segments
	}{
		"an intact connection": {nothing, func(l *link) { l.write(client, vote) }, 0},
		"a hole":               {nothing, func(l *link) { l.seq[client]++; l.write(client, vote); l.write(client, vote) }, 2},
		"a missing SYN":        {nothing, func(l *link) { l.port++; l.write(client, vote) }, 1},
		"a missing request":    {nothing, func(l *link) { l.write(server, vote); l.write(server, vote) }, 2},
		"another protocol":     {func(l *link) { l.write(client, []byte("xx")) }, func(l *link) { l.write(client, vote) }, 0},
		"a retransmission after the end": {func(l *link) { l.segment(server, 0, flagRST, nil) }, func(l *link) {
			l.now = l.now.Add(2 * linger)
			l.write(client, vote)
		}, 0},
		"an early segment of a later connection": {nothing, func(l *link) {
			l.now = time.Now().Add(time.Hour)
			l.connect(7)
			l.seq[client]++
			l.write(client, vote)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLink(t, hashicorpDecoder("r"))
			tt.before(l)
			l.Missed("a full ring")
			tt.after(l)
			require.Equal(t, append([]string{"a full ring"}, slices.Repeat([]string{brokenConnection}, tt.broken)...), l.lost)
		})
	}
}
