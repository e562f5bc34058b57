package reproducer

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnconfined(t *testing.T) {
	t.Chdir("/")
	for name, c := range map[string]struct {
		flags Flags
		want  []string
	}{
		"a release":       {Flags{"target": "etcd@v3.7.5", "target-flag": "log-level=debug", "consistency": "stale"}, nil},
		"an example":      {Flags{"target": "example:patroni"}, nil},
		"plain values":    {Flags{"target-flag": "check-quorum=false,heartbeat=10ms", "lease-ttl": "1.5s"}, nil},
		"a target file":   {Flags{"target": "kv.yaml+race"}, []string{"target=/kv.yaml"}},
		"programs":        {Flags{"source": "src", "program": "a,/b", "image": "i"}, []string{"image=i", "program=/a,/b", "source=/src"}},
		"hosts":           {Flags{"hosts": "h.yaml", "attach": "a.yaml"}, []string{"attach=/a.yaml", "hosts=/h.yaml"}},
		"an address":      {Flags{"target": "redis", "target-flag": "peer=127.0.0.1"}, []string{"target-flag=peer=127.0.0.1"}},
		"no value":        {Flags{"target": "redis", "target-flag": "dir="}, []string{"target-flag=dir="}},
		"a number":        {Flags{"target-flag": "dir=2027,vary=true"}, []string{"target-flag=dir=2027"}},
		"a user's option": {Flags{"helper": "./helper"}, []string{"helper=./helper"}},
	} {
		require.Equal(t, c.want, c.flags.unconfined(), name)
	}
}

func TestTrustCoversOnlyWhatWasRun(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	own := Flags{"target": "/kv.yaml", "target-flag": "reads=stale", "nodes": "3"}
	require.Len(t, own.Unnamed(nil), 2)

	own.Trust()
	require.Empty(t, own.with("nodes", "5").Unnamed(nil))
	require.Empty(t, own.without("target-flag").Unnamed(nil))
	require.Len(t, own.with("target", "/other.yaml").Unnamed(nil), 2)
	other := own.with("target-flag", "log=/x")
	require.Equal(t, []string{"target-flag=log=/x"}, other.Unnamed(nil))
}
