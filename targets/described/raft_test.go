package described

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

func TestTheLibraryIsKnown(t *testing.T) {
	const (
		hashicorp = "require github.com/hashicorp/raft v1.7.3\n"
		etcd      = "require go.etcd.io/raft/v3 v3.6.0\n"
		status    = "status: {path: /, leader: leader}\n"
	)
	for name, c := range map[string]struct {
		module, fields string
		checkers       []string
		traits         []history.Trait
		allVote        bool
	}{
		"no library":   {fields: status},
		"indirect":     {module: "require github.com/hashicorp/raft v1.7.3 // indirect\n", fields: status},
		"two of them":  {module: hashicorp + etcd, fields: status},
		"shards":       {module: hashicorp, fields: "serves: by-key"},
		"no transport": {etcd, status, []string{"leader"}, []history.Trait{history.ImpliedClaims}, false},
		"no status":    {hashicorp, "", []string{"wire"}, []history.Trait{history.ImpliedTransport}, false},
		"members that join": {
			hashicorp, status + "add: {method: PUT, path: /}\nremove: {method: PUT, path: '/{{.Node}}'}",
			[]string{"leader", "wire"},
			[]history.Trait{history.ImpliedClaims, history.ImpliedTransport}, false,
		},
		"stated voters": {"", "raft: {protocol: hashicorp/raft, all_vote: true}", []string{"wire"}, nil, true},
		"the field": {
			"", status + "raft: {protocol: hashicorp/raft}\nmajority: true", []string{"leader", "wire"},
			[]history.Trait{history.ImpliedClaims}, false,
		},
		"the field without a status": {"", "raft: {protocol: hashicorp/raft}", []string{"wire"}, nil, false},
		"its own claim":              {"", "raft: {protocol: hashicorp/raft}\nclaim: 'won (\\d)'", []string{"leader", "wire"}, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			require.NoError(t, os.MkdirAll(filepath.Join(dir, "cmd", "kv"), 0o755))
			require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module kv\n"+c.module), 0o600))
			d, err := Parse(filepath.Join(dir, "kv.yaml"),
				[]byte("build: {package: cmd/kv}\nread: {method: GET, path: /}\nwrite: {method: PUT, path: /}\n"+c.fields))
			require.NoError(t, err)
			system, err := New(*d)
			require.NoError(t, err)

			require.Equal(t, c.checkers, system.(target.CheckerSelector).Checkers())
			wire := system.(target.Tappable).RaftWire()
			require.Equal(t, c.allVote, wire.AllVote)
			unchecked := strings.Join(system.(target.UncheckedReporter).Unchecked(), "; ")
			require.Equal(t, wire.Protocol != "" && !c.allVote, strings.Contains(unchecked, "(raft.all_vote)"))
			require.Equal(t, c.module == etcd, strings.Contains(unchecked, "their own transport"))
			replaces := system.(target.TraitReporter).Traits()[history.OffersReplacement]
			require.Equal(t, strings.Contains(c.fields, "remove:"), replaces)
			promised := c.allVote || strings.Contains(c.fields, "majority")
			require.Equal(t, promised, system.(target.MajorityServer).MajorityServes())
			require.Equal(t, slices.Contains(c.traits, history.ImpliedTransport), wire.NoSync)
			for _, trait := range []history.Trait{history.ImpliedClaims, history.ImpliedTransport} {
				require.Equal(t, slices.Contains(c.traits, trait), system.(target.TraitReporter).Traits()[trait], trait)
			}
			snapshots := slices.Contains(system.(target.StepParser).StepKinds(), history.StepInstalledSnapshot)
			require.Equal(t, c.checkers != nil, snapshots)
		})
	}
}

func TestTheFieldRaftNamesTheLibraryOfAnUnreadableProgram(t *testing.T) {
	for fields, known := range map[string]bool{"": false, "raft: {protocol: hashicorp/raft}": true} {
		bugs, _ := placedTarget(t, whole+"image: kv\n"+fields).(target.UpstreamBugLister).UpstreamBugs()
		require.Equal(t, known, len(bugs) > 0)
	}
}
