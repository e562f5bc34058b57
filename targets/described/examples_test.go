//go:build integration

package described

import (
	"io"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/local"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/targettest"
)

// The documentation's examples pass the conformance suite, as targets without compare-and-set.
func TestTheExamplesInPython(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatal("CI has no python3")
		}
		t.Skip("no python3")
	}
	for _, example := range []string{"python/store", "python/driven"} {
		t.Run(example, func(t *testing.T) {
			d, err := Read("../../docs/examples/" + example + ".yaml")
			require.NoError(t, err)
			target, err := New(*d)
			require.NoError(t, err)
			defer func() { require.NoError(t, target.(io.Closer).Close()) }()
			require.NotContains(t, target.Can(), capability.CAS)
			targettest.Test(t, targettest.Config{Target: target, Fleet: func() (node.Fleet, error) {
				return local.New(t.TempDir(), 0), nil
			}})
		})
	}
}
