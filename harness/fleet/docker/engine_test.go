package docker

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

// testcontainers panics if it may not open the engine's socket. The panic becomes an error.
func TestAPanicIsAnError(t *testing.T) {
	_, err := caught(func() (int, error) { panic(errors.New("permission denied\nrootless Docker not found")) })
	require.EqualError(t, err, "permission denied")
	n, err := caught(func() (int, error) { return 7, nil })
	require.NoError(t, err)
	require.Equal(t, 7, n)
}

// A remote engine is rejected from DOCKER_HOST alone, before any request is sent.
func TestEnginesOnOtherMachines(t *testing.T) {
	for _, host := range []string{"tcp://10.0.0.7:2376", "ssh://somebody@elsewhere", "tcp://127.0.0.1:1"} {
		t.Setenv("DOCKER_HOST", host)
		_, err := Connect(t.Context())
		require.ErrorContains(t, err, "DOCKER_HOST is "+host)
	}
}
