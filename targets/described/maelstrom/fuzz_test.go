package maelstrom

import (
	"bytes"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"
)

// A line of a program goes to at most one receiver. Another node gets it unchanged, and the program gets messages.
func FuzzRoute(f *testing.F) {
	for _, seed := range []string{
		`{"src":"n1","dest":"n2","body":{"type":"vote","value":[1]}}`, `{"src":"n1","dest":"lin-kv","body":{"msg_id":3}}`,
		`{"src":"n1","dest":"c7001","body":{"type":"read_ok","in_reply_to":1,"value":5}}`, `{"dest":"n1","body":{}}`, `{"body":7}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		peer, client := make(chan []byte, 2), make(chan body, 2)
		b := &bridge{
			Config: Config{Node: "n1"}, log: slog.New(slog.DiscardHandler), input: make(chan []byte, 2),
			queues: map[string]chan []byte{"n2": peer}, waiting: map[call]chan body{{"c7001", 1}: client},
		}
		b.route(bytes.Clone(text))
		require.LessOrEqual(t, len(peer)+len(client)+len(b.input), 1)
		select {
		case got := <-peer:
			require.Equal(t, string(text)+"\n", string(got))
		case got := <-b.input:
			_, _, err := parse(got)
			require.NoError(t, err)
		default:
		}
	})
}
