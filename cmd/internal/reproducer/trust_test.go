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
		"plain values":    {Flags{"target-flag": "a=true,b=10,c=1m30s,d=0.5,e=64MiB", "lease-ttl": "1.5s"}, nil},
		"a target file":   {Flags{"target": "kv.yaml+race"}, []string{"target=/kv.yaml"}},
		"programs":        {Flags{"source": "src", "program": "a,/b", "image": "i"}, []string{"image=i", "program=/a,/b", "source=/src"}},
		"hosts":           {Flags{"hosts": "h.yaml", "attach": "a.yaml"}, []string{"attach=/a.yaml", "hosts=/h.yaml"}},
		"an address":      {Flags{"target": "redis", "target-flag": "peer=127.0.0.1"}, []string{"target-flag=peer=127.0.0.1"}},
		"a word":          {Flags{"target-flag": "exec=halt,n=1"}, []string{"target-flag=exec=halt"}},
		"a user's option": {Flags{"helper": "./helper"}, []string{"helper=./helper"}},
	} {
		require.Equal(t, c.want, c.flags.Unconfined(), name)
	}
}

func TestTrustCoversOnlyWhatWasRun(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	own := Flags{"target": "/kv.yaml", "target-flag": "reads=stale", "nodes": "3"}
	require.Len(t, own.Unnamed(nil), 2)

	own.Trust()
	require.Empty(t, own.with("nodes", "5").Unnamed(nil))
	other := own.with("target-flag", "log=/x")
	require.Equal(t, []string{"target-flag=log=/x"}, other.Unnamed([]string{"target=/kv.yaml"}))
}
