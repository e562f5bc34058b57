package described

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// One template may expand to several arguments.
func TestNextArguments(t *testing.T) {
	d, err := Parse("x/db.yaml", []byte("program: sh\nread: {method: GET, path: /}\nwrite: {method: PUT, path: /}\n"+
		`arguments: [a, "", "{{range .Members}}{{next}}--peer={{.Number}}{{end}}", "{{range .Others}}{{.Node}}{{end}}", "{{.Addrs \"peer\"}}"]`))
	require.NoError(t, err)
	target, err := New(*d)
	require.NoError(t, err)
	spec := target.Spec(node.Placement{Node: "n1", Members: []node.Member{
		{Name: "n1", Addr: map[string]string{"peer": "h:1", "client": "h:2"}}, {Name: "n2", Addr: map[string]string{"peer": "h:3", "client": "h:4"}},
	}})
	require.Equal(t, []string{"a", "", "--peer=1", "--peer=2", "n2", "h:1,h:3"}, spec.Command[1:])
}
