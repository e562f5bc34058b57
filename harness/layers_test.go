package harness

import (
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"
)

// layers lists the files of this package from the bottom up. A file may use only the files before it.
var layers = strings.Fields(strings.Join([]string{
	// Helpers.
	"doc errors lists wait panics http os_linux os_other watchdog",
	// Contracts.
	"capability link node fleet target targetstate targetlog raftwire lock workload companion roles tide sites trigger fault view bug deployment entry",
	// The cluster.
	"nodestate supervisor members nodeset reconfig linktable evidence linkmonitor delaygauge cluster serving launch",
	// Faults.
	"injection hold impair flap replace versions action nemesis schedule",
	// Observation.
	"recorder events tap observer compare finalstate stored rotation",
	// Fault streams, and the test that lists them.
	"ledger rush stream periodic series scheduled hands handsnode test promise speed upgrade validate upstream directed",
	// Clients and the run.
	"clientgroup pace worker canary final restore describe status load run deprecated",
}, " "))

// A new file needs a place in layers, and no file uses one above it.
func TestLayers(t *testing.T) {
	loaded, err := packages.Load(&packages.Config{Mode: packages.LoadSyntax}, ".")
	require.NoError(t, err)
	pkg := loaded[0]
	require.Empty(t, pkg.Errors)
	layerOf := func(file string) int {
		i := slices.Index(layers, strings.TrimSuffix(filepath.Base(file), ".go"))
		require.GreaterOrEqual(t, i, 0, "add %s to layers", file)
		return i
	}
	var upward []string
	for name, used := range pkg.TypesInfo.Uses {
		if _, imported := used.(*types.PkgName); imported || used.Pkg() != pkg.Types {
			continue
		}
		from, to := layerOf(pkg.Fset.File(name.Pos()).Name()), layerOf(pkg.Fset.File(used.Pos()).Name())
		if to > from {
			upward = append(upward, layers[from]+".go uses "+used.Name()+" of "+layers[to]+".go")
		}
	}
	require.Empty(t, upward)
}
