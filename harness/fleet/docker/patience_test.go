package docker

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/stretchr/testify/require"
)

func TestASilentEngineEndsARequest(t *testing.T) {
	for name, c := range map[string]struct {
		isStream bool
		pauses   []time.Duration // before each byte of the answer
		fails    bool
	}{
		"no answer":               {false, []time.Duration{time.Hour}, true},
		"half an answer":          {false, []time.Duration{0, time.Hour}, true},
		"slow progress":           {false, []time.Duration{50 * time.Second, 50 * time.Second}, false},
		"a stream without answer": {true, []time.Duration{time.Hour}, true},
		"an idle stream":          {true, []time.Duration{0, time.Hour}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			client, engine := net.Pipe()
			done := make(chan struct{})
			go func() {
				defer close(done)
				defer engine.Close()
				for _, pause := range c.pauses {
					time.Sleep(pause)
					_, _ = engine.Write([]byte{0})
				}
			}()
			_, err := io.ReadAll(&engineConn{Conn: client, patience: enginePatience, isStream: c.isStream})
			require.Equal(t, c.fails, err != nil, "%s: %v", name, err)
			require.NoError(t, client.Close())
			<-done
		})
	}
}

func TestOnlyPassingErrorsAreRetried(t *testing.T) {
	for cause, want := range map[error]int{nil: 1, cerrdefs.ErrInternal: 3, cerrdefs.ErrNotFound: 1, context.Canceled: 1} {
		synctest.Test(t, func(t *testing.T) {
			attempts := 0
			_, err := retried(t.Context(), func() (int, error) {
				attempts++
				return 0, cause
			})
			require.Equal(t, cause, err)
			require.Equal(t, want, attempts, cause)
		})
	}
}
