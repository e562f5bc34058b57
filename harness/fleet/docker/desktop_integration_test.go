//go:build unix && integration

package docker

import (
	"net/http"
	"testing"
	"time"

	"github.com/docker/docker/api/types/system"
	"github.com/stretchr/testify/require"
)

func TestAnEngineThatNeedsTenSecondsToWake(t *testing.T) {
	fake := newFakeEngine(t, system.Info{OperatingSystem: "Docker Desktop"})
	awake := time.Now().Add(10 * time.Second)
	fake.on("HEAD /_ping", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(time.Until(awake)):
		case <-r.Context().Done():
		}
	}))
	require.Equal(t, "Docker Desktop", fake.connect(t).Facts().OS)
}
