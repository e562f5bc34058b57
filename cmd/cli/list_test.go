package cli

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/targets/raft"
)

func TestListOverviewFitsOneScreen(t *testing.T) {
	overview := requireExit(t, child.Valid, "list")
	requireFits(t, overview, 24, cmdline.HelpWidth)
	c := Default()
	for _, name := range slices.Concat(listParts, sorted(c.Targets), sorted(c.Workloads), sorted(c.Nemeses), sorted(c.Checkers)) {
		require.Contains(t, overview, " "+name)
	}
}

func TestListParts(t *testing.T) {
	nemeses := requireExit(t, child.Valid, "list", "nemeses")
	require.Contains(t, nemeses, "majorities-ring")
	require.NotContains(t, nemeses, "zookeeper")

	bugs := unwrapped(requireExit(t, child.Valid, "list", "bugs", "--target", "raft"))
	require.NotContains(t, bugs, "--target etcd")
	for _, bug := range raft.Bugs() {
		require.Contains(t, bugs, bug.Name+": "+bug.About)
		require.Contains(t, bugs+" ", "sunder run --target raft --bug "+bug.Name+" ")
	}

	var document map[string]json.RawMessage
	require.NoError(t, json.Unmarshal([]byte(requireExit(t, child.Valid, "list", "suites", "--format", "json")), &document))
	require.ElementsMatch(t, []string{"sunder", "suites"}, slices.Collect(maps.Keys(document)))
	require.Contains(t, string(document["suites"]), "smoke")
}

func TestListMatrixFilters(t *testing.T) {
	args := strings.Fields("list matrix --target raft --workload register --nemesis unplug --fleet local")
	require.Equal(t, "raft register local not supported no: nemesis unplug needs node.unplug, which fleet local does not have",
		unwrapped(requireExit(t, child.Valid, args...)))

	var document struct{ Matrix []spec.Combination }
	args = strings.Fields("list matrix --target raft --nemesis kill --format json")
	require.NoError(t, json.Unmarshal([]byte(requireExit(t, child.Valid, args...)), &document))
	require.Len(t, document.Matrix, len(Default().Workloads)*3, "all fleets but ssh and attach, which need a file")
}
