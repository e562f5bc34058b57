package wire

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

// proto encodes pairs of a field number and an int or bytes.
func proto(pairs ...any) (b []byte) {
	for pair := range slices.Chunk(pairs, 2) {
		field := protowire.Number(pair[0].(int))
		if n, ok := pair[1].(int); ok {
			b = protowire.AppendVarint(protowire.AppendTag(b, field, protowire.VarintType), uint64(n))
		} else {
			b = protowire.AppendBytes(protowire.AppendTag(b, field, protowire.BytesType), pair[1].([]byte))
		}
	}
	return b
}

func entry(index, term int, data string) []byte { return proto(2, term, 3, index, 4, []byte(data)) }

func message(kind int, more ...any) []byte {
	return append(proto(1, kind, 2, 11, 3, 12, 4, 5), proto(more...)...)
}

func sized(b []byte) []byte { return append(binary.BigEndian.AppendUint64(nil, uint64(len(b))), b...) }

// chunk returns a chunk with a tag, and then numbers and bytes. It begins with the end of the chunk before it, so that
// its last byte is that of its data.
func chunk(tag byte, parts ...any) []byte {
	b := []byte{tag}
	for _, part := range parts {
		if n, ok := part.(int); ok {
			b = binary.BigEndian.AppendUint64(b, uint64(n))
		} else {
			b = append(b, part.([]byte)...)
		}
	}
	return untagged(b)
}

func untagged(b []byte) []byte { return fmt.Appendf(nil, "\r\n%x\r\n%s", len(b), b) }

func sum(data string) string { return fmt.Sprintf("%x", crc32.Checksum([]byte(data), castagnoli)) }

func get(path string) turn {
	return turn{client, []byte("GET " + path + " HTTP/1.1\r\nHost: n2\r\n\r\n"), ""}
}

// chunked lacks the last line break, which the first chunk supplies.
const chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n"

func etcdAppends() []turn {
	return []turn{
		get("/raft/stream/msgapp/b"), {server, []byte(chunked), ""},
		{server, chunk(tagKeepAlive), ""},
		{
			server, chunk(tagMessage, sized(message(3, 5, 3, 6, 7, 7, entry(8, 4, "a"), 7, entry(9, 5, ""), 8, 6))),
			"1: append term 5 at 7/3 commit 6 [8/4 after 3: " + sum("a") + "] [9/5 after 4: 0]",
		},
		{server, chunk(tagKeepAlive), ""},
		{
			server, chunk(tagEntries, 1, sized(entry(10, 5, "b")), 9),
			"1: append term 5 at 9/5 commit 9 [10/5 after 5: " + sum("b") + "]",
		},
		{server, chunk(tagEntries, 0, 10), "1: append term 5 at 10/5 commit 10"},
	}
}

func etcdMessages() []turn {
	send := func(m []byte, want string) turn { return turn{server, untagged(sized(m)), want} }
	large := strings.Repeat("x", 2*keptBytes)
	return []turn{
		get("/raft/probing"), {server, []byte("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"), ""},
		get("/raft/stream/message/b"), {server, []byte("HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\nno"), ""},
		get("/raft/stream/message/b"), {server, []byte(chunked), ""},
		send(proto(1, 8), ""), // a keep-alive
		send(message(17, 5, 3, 6, 7), ""),
		send(message(18), ""),
		send(message(5, 5, 3, 6, 7), "1: request-vote term 5 at 7/3 commit 0"),
		send(message(6, 10, 0, 99, 1), "1: vote term 5 at 0/0 commit 0"),
		send(message(6, 10, 1), ""),
		send(message(8, 8, 6), "1: heartbeat term 5 at 0/0 commit 0"),
		send(message(4, 6, 9), "1: ack term 5 at 9/0 commit 0"),
		send(message(4, 5, 2, 6, 9, 10, 1), "1: lack term 5 at 9/0 commit 0"),
		send(message(2, 7, entry(0, 0, "a proposal")), ""),
		send(message(3, 7, entry(1, 5, large)), "1: append term 5 at 0/0 commit 0 [1/5 after 0: "+sum(large)+"]"),
		{server, []byte("\r\n0\r\n\r\n"), ""},
		get("/version"), {server, []byte("HTTP/1.1 204 No Content\r\n\r\n"), ""},
	}
}

func etcdPosts() []turn {
	vote, done := message(6), turn{server, []byte("HTTP/1.1 204 No Content\r\n\r\n"), ""}
	post := turn{
		client, fmt.Appendf(nil, "POST /raft HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s", len(vote), vote),
		"0: vote term 5 at 0/0 commit 0",
	}
	return []turn{
		post, done,
		{client, []byte("POST /raft/snapshot HTTP/1.1\r\nTransfer-Encoding: chunked\r\n"), ""},
		{client, untagged(sized(message(7, 9, proto(2, proto(2, 70, 3, 4))))), "0: snapshot term 5 at 70/4 commit 0"},
		{client, append(untagged([]byte("the database")), "\r\n0\r\n\r\n"...), ""}, done,
		post, done,
	}
}

func TestEtcd(t *testing.T) {
	for name, turns := range map[string][]turn{"appends": etcdAppends(), "messages": etcdMessages(), "posts": etcdPosts()} {
		t.Run(name, func(t *testing.T) { converse(t, etcdDecoder, turns) })
	}
}
