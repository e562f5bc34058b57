package redis

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/targettest"
)

func TestConformance(t *testing.T) {
	targettest.Test(t, targettest.Config{Target: &Target{}})
}

func TestOptionsOfTheTarget(t *testing.T) {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	newTarget := Entry().New(flags)
	require.NoError(t, flags.Parse([]string{"--wait", "1", "--min-replicas-to-write", "2"}))
	system, err := newTarget(target.Config{Flags: map[string]string{"appendfsync": "always"}})
	require.NoError(t, err)
	require.Equal(t, &Target{Wait: 1, MinReplicas: 2, Flags: []string{"--appendfsync=always"}}, system)
	require.NoError(t, flags.Parse([]string{"--wait", "-1"}))
	_, err = newTarget(target.Config{})
	require.ErrorContains(t, err, "neither may be negative")
	require.Error(t, system.(*Target).Fits(2))
	require.NoError(t, system.(*Target).Fits(3))
}

func TestMissing(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	_, err := Entry().Files()
	require.ErrorContains(t, err, "apt-get install redis-server redis-sentinel")
}

func TestDefiniteFailures(t *testing.T) {
	for err, proof := range map[error]bool{
		errors.New("READONLY You can't write against a read only replica."):           true,
		errors.New("NOREPLICAS Not enough good replicas to write."):                   true,
		errors.New("LOADING Redis is loading the dataset in memory"):                  true,
		errors.New("redis: all sentinels specified in configuration are unreachable"): true,
		&net.OpError{Op: "dial", Err: errors.New("refused")}:                          true,
		&net.OpError{Op: "read", Err: errors.New("reset")}:                            false,
		fmt.Errorf("i/o timeout"):                                                     false,
		context.DeadlineExceeded:                                                      false,
		errors.New("UNBLOCKED force unblock from blocking operation"):                 false,
	} {
		require.Equal(t, proof, errors.Is(classify(err), target.ErrNotApplied), "%v", err)
	}
}

// A member's configuration is written only once, because Redis later stores its own state in those files.
func TestConfigure(t *testing.T) {
	m := &member{server: "127.0.0.1:7001", sentinel: "127.0.0.1:8001", servers: "127.0.0.2:7001,127.0.0.1:7001,127.0.0.3:7001", dir: t.TempDir()}
	require.NoError(t, m.configure())
	server, err := os.ReadFile(filepath.Join(m.dir, "server.conf"))
	require.NoError(t, err)
	require.Contains(t, string(server), "replicaof 127.0.0.2 7001\n")
	sentinel, err := os.ReadFile(filepath.Join(m.dir, "sentinel.conf"))
	require.NoError(t, err)
	require.Contains(t, string(sentinel), "sentinel monitor main 127.0.0.2 7001 2\nsentinel down-after-milliseconds "+
		"main 1000\nsentinel failover-timeout main 5000\nsentinel parallel-syncs main 1\n")
	require.NoError(t, os.WriteFile(m.file("server"), []byte("learned"), 0o600))
	m.servers = m.server
	require.NoError(t, m.configure())
	server, err = os.ReadFile(m.file("server"))
	require.NoError(t, err)
	require.Equal(t, "learned", string(server))
	for _, spoil := range []func(*member){
		func(m *member) { m.server = "x" }, func(m *member) { m.sentinel = "x" }, func(m *member) { m.servers = "x" },
	} {
		bad := *m
		spoil(&bad)
		require.ErrorAs(t, bad.Serve(t.Context(), nil, os.Stderr), new(*net.AddrError))
	}
}

func TestValuesSurviveTheConfiguration(t *testing.T) {
	m := &member{server: "127.0.0.1:7001", sentinel: "127.0.0.1:8001", servers: "127.0.0.1:7001"}
	parent := t.TempDir()
	m.dir = filepath.Join(parent, `jörg's "data"\n`)
	require.NoError(t, os.Mkdir(m.dir, 0o700))
	require.NoError(t, m.configure())
	for _, of := range []string{"server", "sentinel"} {
		text, err := os.ReadFile(m.file(of))
		require.NoError(t, err)
		require.Contains(t, string(text), `dir "`+parent+`/j\xc3\xb6rg's \x22data\x22\x5cn"`+"\n")
	}
	require.Equal(t,
		[]string{"--appendfsync", "always", "--save", "60 1", "--requirepass", "a=b", "--dbfilename", "c=d"},
		serverArguments([]string{"--appendfsync=always", "--save=60 1", "--requirepass=a=b", "--dbfilename", "c=d"}))
}
