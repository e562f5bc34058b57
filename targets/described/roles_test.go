package described

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft"
)

const withRoles = `program: sh
arguments: ['{{(.Role "store").Addrs "client"}}', '{{range .Role "proxy"}}{{.Node}}:{{.Port "admin"}}{{end}}']
driver: {program: sh}
roles:
  store: {target: built@v1.2.3, nodes: 2, flags: {election-timeout: 7s}}
  proxy:
    program: sh
    ports: [client, admin]
    arguments: ["{{.Node}} {{.Number}} of {{len .Members}}", '{{(.Role "members").Addrs "client"}}']
`

func entryOf(t *testing.T, text string) (target.Entry, error) {
	path := filepath.Join(t.TempDir(), "db.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	built := raft.Entry() // as if it were built from source
	built.Version, built.Recipe = "v1.0.0", func(version string) programs.Recipe {
		return programs.Recipe{Name: "built", Version: version, Module: "example.com/m", Package: "example.com/m", Path: "/m"}
	}
	_, e, err := Builtins{"built": built, "raft": raft.Entry()}.Entry(path)
	return e, err
}

func TestRoles(t *testing.T) {
	e, err := entryOf(t, withRoles)
	require.NoError(t, err)
	require.Len(t, e.RoleRecipes, 1)
	require.Equal(t, "v1.2.3", e.RoleRecipes[0].Version)
	system, err := e.New(nil)(target.Config{})
	require.NoError(t, err)
	defer func() { require.NoError(t, system.(*Target).Close()) }()
	require.Equal(t, []string{"peer", "client", "admin"}, system.Ports())

	at := func(nodeName string) node.Placement {
		p := node.Placement{Node: nodeName, DataDir: "/" + nodeName}
		for _, name := range []string{"n1", "proxy-1", "store-1", "store-2", "c1"} {
			addr := map[string]string{"peer": name + ":1", "client": name + ":2", "admin": name + ":3"}
			p.Companions = append(p.Companions, node.Member{Name: name, Addr: addr})
		}
		p.Members, p.Companions = p.Companions[:1], p.Companions[1:]
		return p
	}
	require.Equal(t, []string{"store-1:2,store-2:2", "proxy-1:3"}, system.Spec(at("n1")).Command[1:])
	roles := system.(target.RoleProvider).Roles()
	require.Equal(t, []string{"proxy-1 1 of 1", "n1:2"}, roles[0].Spec(at("proxy-1")).Command[1:])
	store := roles[1].Spec(at("store-2"))
	require.Equal(t, "store-2", store.Name)
	require.Contains(t, store.Command[0], "built@v1.2.3")
	require.Subset(t, store.Command, []string{
		"n2", "n1=store-1:1,n2=store-2:1", "--election-timeout=7s",
	})
}

func TestWrongBuiltinRoles(t *testing.T) {
	for spoiled, want := range map[string]string{
		"rfat":              `roles.store: unknown target "rfat"; choose from built, raft`,
		"raft@v1":           "raft has no versions",
		"raft, program: sh": "raft chooses its own program",
	} {
		_, err := entryOf(t, strings.Replace(withRoles, "built@v1.2.3", spoiled, 1))
		require.ErrorContains(t, err, want)
	}
}
