package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
)

func TestShrinkNamesAServerThatCanHaveTheFix(t *testing.T) {
	clitest.Parallel(t)
	f := shrinkFlags{Catalogue: Default()}
	for name, test := range map[string]struct {
		flags reproducer.Flags
		want  string
	}{
		"a planted bug":              {reproducer.Flags{"bug": "x"}, " --target raft"},
		"a planted bug in a release": {reproducer.Flags{"target": "etcd@v3.6.16", "bug": "x"}, " --target etcd@v3.6.16"},
		"a release":                  {reproducer.Flags{"target": "consul@v1.22.7"}, " --source YOUR_CHECKOUT"},
		"a working tree":             {reproducer.Flags{"target": "etcd", "source": "."}, ""},
		"a target file":              {reproducer.Flags{"target": "kv.yaml"}, ""},
		"an installed server":        {reproducer.Flags{"target": "redis"}, ""},
	} {
		require.Equal(t, test.want, f.fixedServer(reproducer.Reproducer{}.With(test.flags)), name)
	}
}
