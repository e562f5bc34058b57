package ssh

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAComplaintNamesNoUserOrHost(t *testing.T) {
	for _, host := range []string{"db1.example", "ann@db1.example", "ssh://ann@DB1.example:2222"} {
		s := &session{node: &hostNode{name: "n1", host: host}}
		_, err := io.WriteString(&s.stderr, "ann@real.example: Permission denied. Connection to db1.example closed.")
		require.NoError(t, err)
		require.Equal(t, "n1: Permission denied. Connection to n1 closed.", s.complaint(), host)
	}
}
