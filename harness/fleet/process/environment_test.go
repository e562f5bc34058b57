package process

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

func TestANodeInheritsNoProxy(t *testing.T) {
	for _, name := range []string{"HTTP_PROXY", "https_proxy", "ALL_PROXY", "GOPROXY"} {
		t.Setenv(name, "inherited")
	}
	n := &Node{spec: node.Spec{Env: []string{"HTTP_PROXY=own"}}}
	env := n.command([]string{"server"}).Env
	require.Subset(t, env, []string{"HTTP_PROXY=own", "GOPROXY=inherited"})
	for _, name := range []string{"HTTP_PROXY", "https_proxy", "ALL_PROXY"} {
		require.NotContains(t, env, name+"=inherited")
	}
}
