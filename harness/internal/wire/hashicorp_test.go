package wire

import (
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func pack(values ...any) (all []byte) {
	for _, v := range values {
		var b []byte
		codec.NewEncoderBytes(&b, &codec.MsgpackHandle{}).MustEncode(v)
		all = append(all, b...)
	}
	return all
}

func rpc(kind byte, fields map[string]any) []byte { return append([]byte{kind}, pack(fields)...) }

func response(failure, field string, value bool) []byte {
	return pack(failure, map[string]any{"ID": []byte("n2"), "Term": 5, field: value})
}

func hashicorpTurns() []turn {
	type fields = map[string]any
	log := func(index, term int, data string) fields {
		return fields{"Index": index, "Term": term, "Type": 0, "Data": []byte(data), "Extensions": nil, "AppendedAt": time.Unix(1, 0)}
	}
	candidate := fields{"Term": 5, "LastLogIndex": 7, "LastLogTerm": 3, "Addr": []byte("n1")}
	return []turn{
		{client, []byte{1}, ""},
		{client, rpc(rpcRequestPreVote, candidate), ""},
		{server, response("", "Granted", true), ""},
		{client, rpc(rpcRequestVote, candidate), "0: request-vote term 5 at 7/3 commit 0"},
		{server, response("", "Granted", false), ""},
		{client, rpc(rpcRequestVote, candidate), "0: request-vote term 5 at 7/3 commit 0"},
		{server, response("", "Granted", true), "1: vote term 5 at 0/0 commit 0"},
		{client, rpc(rpcAppendEntries, fields{"Term": 5, "Entries": nil}), "0: heartbeat term 5 at 0/0 commit 0"},
		{server, response("", "Success", true), "1: ack term 5 at 0/0 commit 0"},
		{ // two appends in a pipeline
			client, rpc(rpcAppendEntries, fields{
				"Term": 5, "PrevLogEntry": 7, "PrevLogTerm": 3, "LeaderCommitIndex": 6,
				"Entries": []any{log(8, 4, "a"), log(9, 5, "")},
			}), "0: append term 5 at 7/3 commit 6 [8/4 after 3: " + sum("a") + "] [9/5 after 4: 0]",
		},
		{client, rpc(rpcAppendEntries, fields{"Term": 5, "PrevLogEntry": 20, "PrevLogTerm": 5}), "0: append term 5 at 20/5 commit 0"},
		{server, response("", "Success", true), "1: ack term 5 at 9/5 commit 0"},
		{server, response("failed", "Success", true), ""},
		{
			client, rpc(rpcInstallSnapshot, fields{"Term": 5, "LastLogIndex": 70, "LastLogTerm": 4, "Size": 3}),
			"0: snapshot term 5 at 70/4 commit 0",
		},
		{client, []byte("abc"), ""},
		{server, response("", "Success", true), "1: ack term 5 at 70/4 commit 0"},
		{client, rpc(rpcTimeoutNow, fields{"ID": []byte("n1")}), ""},
		{server, pack("", fields{}), ""},
	}
}

func TestHashicorpTellsWhereALogEnds(t *testing.T) {
	l := newLink(t, hashicorpDecoder(""))
	var lacks []Message
	l.sink = sinkFunc(func(m Message) {
		if m.Type == history.MessageLack {
			lacks = append(lacks, Message{Term: m.Term, Index: m.Index, Asked: m.Asked})
		}
	})
	asked := l.now
	for _, kind := range []byte{rpcAppendEntries, rpcAppendEntries, rpcAppendEntries, rpcInstallSnapshot} {
		l.write(client, rpc(kind, map[string]any{"Term": 5}))
		l.now = l.now.Add(time.Second)
	}
	l.write(server, pack("", map[string]any{"Term": 5, "LastLog": 8}))
	l.write(server, pack("", map[string]any{"Term": 6, "LastLog": 8}))
	l.write(server, pack("failed", map[string]any{"Term": 5, "LastLog": 8}))
	l.write(server, pack("", map[string]any{"Term": 5, "LastLog": 8}))
	require.Equal(t, []Message{{Term: 5, Index: 9, Asked: asked}}, lacks)
}

type sinkFunc func(Message)

func (f sinkFunc) Message(m Message) { f(m) }
func (sinkFunc) Lost(why string)     { panic(why) }

func TestHashicorp(t *testing.T) {
	converse(t, hashicorpDecoder("\x01"), hashicorpTurns())
	converse(t, hashicorpDecoder(""), hashicorpTurns()[1:])
}
