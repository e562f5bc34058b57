package cli

import (
	"encoding/json"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Pins the allowed imports between packages: checkers and reports never import a cluster, and the Raft core imports no
// other package of the module.
func TestArrows(t *testing.T) {
	const module = "github.com/sunder-dev/sunder/"
	may := map[string][]string{
		"harness/history":          {"harness/internal/limits"},
		"harness/internal/limits":  {},
		"docs/examples":            {},
		"harness/foreign":          {},
		"harness/history/jepsen":   {"harness/history", "harness/internal/limits"},
		"harness":                  {"harness/clock", "harness/failpoint", "harness/history", "harness/internal/digest", "harness/internal/limits", "harness/internal/machine", "harness/internal/nodelog", "harness/programs"},
		"harness/internal/machine": {"harness/history"},
		"harness/internal/nodelog": {"harness/history"},
		"harness/internal/digest":  {"harness/history"},
		"harness/internal/wire":    {"harness/history", "harness/internal/digest"},
		"targets/internal/speed":   {},
		"harness/waypoint":         {"harness/history"},
		"harness/fleet/local":      {"harness", "harness/history", "harness/fleet/process"},
		"harness/fleet/netns": {
			"harness", "harness/clock", "harness/failpoint", "harness/history", "harness/programs",
			"harness/fleet/disk", "harness/fleet/packets", "harness/fleet/process", "harness/internal/digest", "harness/internal/wire",
		},
		"harness/fleet/process": {"harness"},
		"harness/fleet/disk":    {"harness"},
		"harness/fleet/docker": {
			"harness", "harness/history", "harness/fleet/agent", "harness/fleet/packets", "harness/programs",
		},
		"harness/fleet/fleettest": {"harness", "harness/clock", "harness/harnesstest", "harness/history"},
		"harness/fleet/agent":     {"harness", "harness/fleet/packets"},
		"harness/fleet/packets":   {"harness"},
		"checkers/ddmin":          {},
		"harness/programs":        {"harness/clock", "harness/failpoint"},
		"harness/clock":           {},
		"harness/yamlfile":        {"harness/internal/limits"},
		"harness/failpoint":       {},
		"targets/etcd":            {"harness", "harness/history", "harness/history/mvcc", "harness/programs", "targets/etcd/internal/forms", "targets/internal/deploy", "targets/internal/speed", "targets/internal/tenure"},
		"targets/nats":            {"harness", "harness/history", "harness/programs"},
		"targets/consul":          {"harness", "harness/history", "harness/history/kvtree", "harness/history/mvcc", "harness/programs", "harness/yamlfile", "targets/internal/deploy", "targets/internal/speed", "targets/internal/tenure"},
		"targets/described": {
			"harness", "harness/yamlfile", "harness/history", "harness/fleet/process", "targets/described/maelstrom", "workloads",
			"harness/programs", "checkers/serial", "targets/described/internal/services",
		},
		"targets/described/internal/services": {"harness"},
		"targets/described/maelstrom":         {"harness", "targets/internal/kvserver", "targets/kvhttp", "targets/internal/builtin", "targets/described/internal/services"},
		"targets/etcd/internal/forms":         {"harness/yamlfile", "targets/internal/deploy"},
		"targets/internal/kvserver":           {"targets/kvhttp"},
		"targets/internal/builtin":            {"harness", "targets/kvhttp"},
		"targets/internal/durable":            {},
		"targets/internal/tenure":             {"harness"},
		"harness/harnesstest":                 {"harness", "harness/clock", "harness/failpoint", "harness/history"},
		"nemesis": {
			"harness", "harness/yamlfile", "harness/clock", "harness/failpoint", "harness/history",
			"nemesis/internal/random", "nemesis/internal/scheduler", "nemesis/internal/selector",
		},
		"nemesis/internal/random":    {},
		"nemesis/internal/selector":  {"harness", "nemesis/internal/random"},
		"nemesis/internal/scheduler": {"harness", "harness/history", "nemesis/internal/random", "nemesis/internal/selector"},
		"workloads":                  {"harness", "harness/history", "harness/history/kvtree", "harness/history/mvcc", "workloads/endpoint", "workloads/guard", "workloads/holder", "workloads/internal/kvgen"},
		"workloads/internal/kvgen":   {"harness/history/mvcc"},
		"workloads/endpoint":         {"harness"},
		"workloads/guard":            {"harness/history", "workloads/endpoint"},
		"workloads/holder":           {"harness", "harness/history", "workloads/endpoint", "workloads/guard"},
		"checkers": {
			"harness/history", "checkers/register", "checkers/referee", "checkers/replay", "checkers/serial",
			"checkers/internal/budget", "checkers/internal/canonical", "checkers/internal/classify",
			"checkers/internal/excuse", "checkers/internal/treecheck", "harness/history/kvtree",
		},
		"checkers/internal/planting":  {},
		"checkers/internal/budget":    {},
		"checkers/internal/canonical": {"harness/history"},
		"checkers/internal/classify":  {"checkers/register"},
		"reports/internal/apicover":   {"harness/history", "harness/history/mvcc"},
		"reports/internal/impact":     {"harness/history"},
		"reports/internal/leadership": {"harness/history"},
		"checkers/internal/excuse":    {"harness/history"},

		"harness/history/kvtree":      {},
		"checkers/internal/treecheck": {"harness/history/kvtree", "checkers/internal/budget"},

		"harness/history/mvcc": {},
		"checkers/replay":      {"harness/history", "harness/history/mvcc", "checkers/internal/excuse"},
		"checkers/serial":      {"harness/history", "checkers/ddmin", "checkers/internal/budget", "checkers/internal/canonical"},
		"checkers/referee":     {},
		"checkers/register":    {"checkers/ddmin"},
		"reports":              {"harness/history", "harness/waypoint", "checkers", "reports/story", "reports/internal/apicover"},
		"reports/story":        {"harness/history", "checkers", "checkers/serial", "reports/internal/impact", "reports/internal/leadership"},
		"reports/score":        {"reports", "reports/view"},
		"reports/view":         {"harness/history", "checkers", "reports"},
		"reports/page":         {"harness/history", "checkers", "reports", "reports/story", "reports/view", "reports/internal/impact", "reports/internal/leadership"},
		"reports/index":        {"checkers", "reports", "reports/view"},
		"reports/server":       {"harness/history", "reports", "reports/index"},
		"reports/reportstest":  {"harness/history", "checkers", "reports"},
		"nemesis/deedtest":     {"harness", "harness/history", "harness/harnesstest"},
		"targets/targettest":   {"harness", "harness/harnesstest", "harness/history", "harness/history/mvcc", "workloads"},
		"targets/raft/core":    {},
		"targets/raft/node":    {"harness/clock", "targets/raft/core", "targets/kvhttp", "targets/internal/durable", "targets/internal/kvserver"},
		"targets/raft/sim":     {"targets/raft/core", "checkers/ddmin"},
		"targets/raft":         {"harness", "harness/clock", "harness/history", "targets/raft/core", "targets/raft/node", "targets/kvhttp", "targets/internal/builtin"},
		"targets/member":       {"harness", "harness/clock", "harness/history", "targets/kvhttp", "targets/internal/durable", "targets/internal/builtin", "targets/internal/kvserver"},
		"targets/bully/core":   {"targets/member"},
		"targets/bully":        {"harness", "harness/history", "targets/bully/core", "targets/member"},
		"targets/paxos/core":   {"targets/member"},
		"targets/paxos":        {"harness", "harness/history", "targets/paxos/core", "targets/member"},
		"targets/redis":        {"harness", "harness/history", "targets/internal/tenure"},
		"targets/zookeeper":    {"harness", "harness/history"},
		"targets/kvhttp":       {"harness", "harness/history"},

		// Deprecated packages, which forward to their new locations.
		"harness/ddmin":  {"checkers/ddmin"},
		"harness/fleet":  {"harness", "harness/history", "harness/fleet/docker", "harness/fleet/local"},
		"harness/images": {"harness/programs"},
		"harness/suite":  {"checkers", "cmd/suite", "reports"},
	}
	out, err := exec.Command("go", "list", "-json=ImportPath,Imports", module+"...").Output()
	require.NoError(t, err)
	for d := json.NewDecoder(strings.NewReader(string(out))); d.More(); {
		var p struct {
			ImportPath string
			Imports    []string
		}
		require.NoError(t, d.Decode(&p))
		name := strings.TrimPrefix(p.ImportPath, module)
		if strings.HasPrefix(name, "cmd/") {
			continue
		}
		if p.ImportPath == strings.TrimSuffix(module, "/") { // the root package
			name, may[""] = "", []string{"harness", "harness/history", "harness/fleet/local", "nemesis", "workloads", "checkers", "checkers/serial", "reports", "reports/page"}
		}
		allowed, known := may[name]
		for _, entries := range []string{"targets/", "harness/fleet/"} { // defaults for a new target or fleet
			if !known && strings.HasPrefix(name, entries) {
				allowed, known = []string{"harness", "harness/history", "harness/programs"}, true
			}
		}
		require.True(t, known, "%s: say here what it may import", name)
		for _, imported := range p.Imports {
			if ours, ok := strings.CutPrefix(imported, module); ok && ours != "harness/foreign" { // any package may import foreign
				require.Contains(t, allowed, ours, "%s must not import %s", name, ours)
			}
		}
	}
}
