package cli

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
)

const inOwnImages = ", in [sunder's images](runs.md#containers)"

// fleetFeatures are the rows of [fleetTable]. Each stands for faults and further capabilities.
var fleetFeatures = []struct {
	about  string
	faults []string
	needs  []capability.Name
	// oneMachine excludes the fleets whose members run on several hosts.
	oneMachine bool
	// inContainers qualifies the "yes" of the docker fleet.
	inContainers string
}{
	{about: "etcd, Consul, NATS", needs: []capability.Name{capability.NodeAddress, capability.NodeProgram}},
	{about: "target files with an `image`", needs: []capability.Name{capability.NodeImage}},
	{faults: []string{"partition", "flaky", "kill", "restart", "pause", "amnesia", "bitrot"}},
	{faults: []string{"delay", "rate"}},
	{faults: []string{"refuse"}},
	{faults: []string{"loss", "reorder", "corrupt", "duplicate", "hold", "hold-connection", "reset", "unplug", "clients"}},
	{faults: []string{"replace", "remove"}},
	{
		about: ", `--restore`", faults: []string{"version", "upgrade"},
		needs: []capability.Name{capability.NodeProgram, capability.NodeRot},
	},
	{about: "Raft's rules on disk", needs: []capability.Name{capability.NodeRot}},
	{about: "Raft's rules on the wire", needs: []capability.Name{capability.LinkTap}},
	{faults: []string{"clock", "failpoint", "freeze"}, inContainers: inOwnImages},
	{about: "`--speed`", needs: []capability.Name{capability.NodeClock}, oneMachine: true, inContainers: inOwnImages},
	{
		faults:       []string{"power", "lost-names", "disk-error", "slow-disk", "failpoint-power"},
		inContainers: ", [on request](runs.md#containers)",
	},
}

// fleetTable writes which fleet has which features. It must have every fault that needs a capability of a fleet.
func fleetTable(t *testing.T, m *markdown, c Catalogue) {
	fleets := []string{"local", "netns", "docker", "ssh"}
	var ofFleets []capability.Name
	header := []string{"feature"}
	for _, name := range fleets {
		ofFleets, header = append(ofFleets, c.Fleets[name].Can...), append(header, code(name))
	}
	require.Empty(t, capability.Missing(c.Fleets["netns"].Can, c.Fleets["docker"].Can), "containers lack a feature")
	needsOf := func(fault string) []capability.Name {
		needs := c.Nemeses[fault].Needs()
		return capability.Missing(needs, capability.Missing(needs, ofFleets))
	}
	var rows [][]string
	var listed []string
	for _, feature := range fleetFeatures {
		row := []string{code(feature.faults...) + feature.about}
		for _, name := range fleets {
			has := func(needs []capability.Name) bool { return len(capability.Missing(needs, c.Fleets[name].Can)) == 0 }
			all := has(feature.needs)
			for i, fault := range feature.faults {
				this := has(feature.needs) && has(needsOf(fault))
				require.True(t, i == 0 || this == all, "%s needs a row of its own for %s", fault, name)
				all = this
			}
			switch {
			case !all || feature.oneMachine && c.Fleets[name].MembersOnly:
				row = append(row, "no")
			case name == "docker":
				row = append(row, "yes"+feature.inContainers)
			default:
				row = append(row, "yes")
			}
		}
		rows, listed = append(rows, row), append(listed, feature.faults...)
	}
	for _, fault := range c.Nemeses.Names() {
		require.Equal(t, len(needsOf(fault)) > 0, slices.Contains(listed, fault), fault)
	}
	m.table(header, rows)
}
