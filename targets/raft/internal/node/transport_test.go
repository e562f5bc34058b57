package node

import (
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// A command is delivered at most once, also across connections. The planted bug delivers it again, in another session.
func TestACommandAfterAReconnect(t *testing.T) {
	for name, resends := range map[string]bool{"correct": false, string(resendAfterReconnect): true} {
		t.Run(name, func(t *testing.T) {
			var config net.ListenConfig
			own, err := config.Listen(t.Context(), "tcp", "127.0.0.1:0")
			require.NoError(t, err)
			other, err := config.Listen(t.Context(), "tcp", "127.0.0.1:0")
			require.NoError(t, err)
			defer other.Close()
			tr := newTransport(1, map[core.ID]string{2: other.Addr().String()}, nil, slog.New(slog.DiscardHandler))
			tr.resends = resends
			ctx, stop := context.WithCancel(t.Context())
			ended := make(chan struct{})
			go func() { defer close(ended); tr.run(ctx, own) }()
			defer func() { stop(); <-ended }()

			// first sends a command on the next connection, and returns the first one that arrives there.
			first := func(sent command) (came command) {
				conn, err := other.Accept()
				require.NoError(t, err)
				defer conn.Close()
				data, err := json.Marshal(sent)
				require.NoError(t, err)
				for {
					kind, content, err := readFrame(conn)
					require.NoError(t, err)
					switch kind {
					case frameHello: // frames queued before the hello are dropped
						tr.send(2, frameForward, data)
					case frameForward:
						require.NoError(t, json.Unmarshal(content, &came))
						return came
					}
				}
			}
			a := command{Op: opPut, Key: "k", Value: "a", Session: 1, Serial: 1}
			b := command{Op: opPut, Key: "k", Value: "b", Session: 1, Serial: 2}
			require.Equal(t, a, first(a))
			came := first(b)
			if !resends {
				require.Equal(t, b, came)
				return
			}
			require.Equal(t, a.Value, came.Value)
			require.NotEqual(t, a.Session, came.Session)
		})
	}
}
