package harness_test

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis"
)

// do executes a fault action as a run does.
func do(ctx context.Context, in *fault.Injection, d fault.Action) error {
	return nemesis.Default().Deeds()[d.Kind].Do(ctx, in, d)
}

func doKill(ctx context.Context, in *fault.Injection, nodes ...string) error {
	return do(ctx, in, fault.Action{Kind: "kill", Nodes: nodes})
}

func doPause(ctx context.Context, in *fault.Injection, nodes ...string) error {
	return do(ctx, in, fault.Action{Kind: "pause", Nodes: nodes})
}

func doUnplug(ctx context.Context, in *fault.Injection, nodes ...string) error {
	return do(ctx, in, fault.Action{Kind: "unplug", Nodes: nodes})
}

func doCut(ctx context.Context, in *fault.Injection, links ...node.Link) error {
	return do(ctx, in, fault.Action{Kind: "cut", Links: links})
}

// A fault is validated before any of its actions runs.
func TestFaultsAreChecked(t *testing.T) {
	kinds := nemesis.Default().Deeds()
	links := []node.Link{{From: "n1", To: "n2"}}
	faultOf := func(actions ...fault.Action) fault.Fault { return fault.Fault{Family: "mine", Deeds: actions} }
	for want, f := range map[string]fault.Fault{
		"":                                   faultOf(fault.Action{Kind: "kill", Nodes: []string{"n1"}}, fault.Action{Kind: "cut", Links: links}),
		"at least one action":                {Family: "mine"},
		`unknown action "flood"`:             faultOf(fault.Action{Kind: "flood", Nodes: []string{"n1"}}),
		`"n9" is not a node of this cluster`: faultOf(fault.Action{Kind: "kill", Nodes: []string{"n9"}}),
		"kill: the action needs at least one node": faultOf(fault.Action{Kind: "kill", Links: links}),
		"cut: the action needs at least one link":  faultOf(fault.Action{Kind: "cut"}),
		"lose: share must be above 0 and below 1":  faultOf(fault.Action{Kind: "lose", Links: links}),
		`unknown field "shares"`: faultOf(fault.Action{
			Kind: "lose", Links: links, With: json.RawMessage(`{"shares":0.5}`)}),
		`kill: with {"gently":true}`: faultOf(fault.Action{
			Kind: "kill", Nodes: []string{"n1"}, With: json.RawMessage(`{"gently":true}`)}),
	} {
		err := kinds.Check(f, node.Names(3))
		if want == "" {
			require.NoError(t, err)
			require.ElementsMatch(t, []capability.Name{capability.NodeKill, capability.LinkCut}, kinds.Needs(f))
		} else {
			require.ErrorContains(t, err, want)
		}
	}
}

// A fault survives a JSON round trip.
func TestFaultJSONRoundTrip(t *testing.T) {
	f := fault.Fault{
		Family: "loss", Variant: "half", Selector: "leader", Nodes: []string{"n1"},
		Deeds: []fault.Action{{Kind: "lose", Links: []node.Link{{From: "n1", To: "n2"}}, With: json.RawMessage(`{"share":0.5}`)}},
	}
	text, err := json.Marshal(f)
	require.NoError(t, err)
	require.JSONEq(t, `{"family":"loss","shape":"half","aim":"leader","nodes":["n1"],
		"deeds":[{"deed":"lose","links":[{"from":"n1","to":"n2"}],"with":{"share":0.5}}]}`, string(text))
	var again fault.Fault
	require.NoError(t, json.Unmarshal(text, &again))
	require.Equal(t, f, again)
	require.Equal(t, "loss:half", f.Name())
}
