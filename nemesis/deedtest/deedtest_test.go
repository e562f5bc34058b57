package deedtest

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis"
)

var (
	links  = []node.Link{{From: "n1", To: "n2"}, {From: "n3", To: "n1"}}
	sample = map[string]fault.Action{
		"kill":   {Kind: "kill", Nodes: []string{"n1", "n4"}},
		"pause":  {Kind: "pause", Nodes: []string{"n2"}},
		"unplug": {Kind: "unplug", Nodes: []string{"n5", "n1"}},
		"cut":    {Kind: "cut", Links: links},
		"lose":   {Kind: "lose", Links: links, With: json.RawMessage(`{"share":0.5}`)},
		"delay":  {Kind: "delay", Links: links, With: json.RawMessage(`{"by":"50ms","jitter":"20ms"}`)},

		"narrow":    {Kind: "narrow", Links: links, With: json.RawMessage(`{"bytes_per_s":10000}`)},
		"flap":      {Kind: "flap", Links: links, With: json.RawMessage(`{"cut":"40ms","open":"100ms","seed":1}`)},
		"reorder":   {Kind: "reorder", Links: links, With: json.RawMessage(`{"share":0.2}`)},
		"duplicate": {Kind: "duplicate", Links: links, With: json.RawMessage(`{"share":0.2}`)},
		"corrupt":   {Kind: "corrupt", Links: links, With: json.RawMessage(`{"share":0.2}`)},

		"stop-gracefully": {Kind: "stop-gracefully", Nodes: []string{"n2"}},
		"hold":            {Kind: "hold", Links: links},
		"hold-connection": {Kind: "hold-connection", Links: links, With: json.RawMessage(`{"rank":2}`)},

		"reset":         {Kind: "reset", Links: links[:1], With: json.RawMessage(`{"spare":1}`)},
		"fail-call":     {Kind: "fail-call", Nodes: []string{"n3"}, With: json.RawMessage(`{"error":"one-full","spare":2}`)},
		"amnesia":       {Kind: "amnesia", Nodes: []string{"n3"}},
		"damage-files":  {Kind: "damage-files", Nodes: []string{"n2", "n5"}, With: json.RawMessage(`{"how":"flip","draw":7}`)},
		"strand":        {Kind: "strand", Nodes: []string{"n2", "n4"}, With: json.RawMessage(`{"lost":"both"}`)},
		"move-leader":   {Kind: "move-leader", Nodes: []string{"n1"}},
		"compact":       {Kind: "compact", Nodes: []string{"n3"}},
		"defragment":    {Kind: "defragment", Nodes: []string{"n1", "n2"}},
		"quota-alarm":   {Kind: "quota-alarm", Nodes: []string{"n2"}},
		"replace":       {Kind: "replace", Nodes: []string{"n2"}},
		"remove":        {Kind: "remove", Nodes: []string{"n2"}},
		"run-version":   {Kind: "run-version", Nodes: []string{"n2", "n3"}, With: json.RawMessage(`{"version":"v2"}`)},
		"lose-names":    {Kind: "lose-names", Nodes: []string{"n3", "n4"}},
		"lose-power":    {Kind: "lose-power", Nodes: []string{"n3", "n4"}, With: json.RawMessage(`{"torn":7}`)},
		"slow-syncs":    {Kind: "slow-syncs", Nodes: []string{"n2"}, With: json.RawMessage(`{"by":"100ms"}`)},
		"fail-disk":     {Kind: "fail-disk", Nodes: []string{"n3"}, With: json.RawMessage(`{"error":"sync","for":"50ms"}`)},
		"break-disk":    {Kind: "break-disk", Nodes: []string{"n3"}, With: json.RawMessage(`{"error":"write"}`)},
		"bend-clock":    {Kind: "bend-clock", Nodes: []string{"n2", "n5"}, With: json.RawMessage(`{"rate":2,"ahead":"-1m0s"}`)},
		"crash-at":      {Kind: "crash-at", Nodes: []string{"n1"}, With: json.RawMessage(`{"draw":3}`)},
		"fail-at":       {Kind: "fail-at", Nodes: []string{"n2"}, With: json.RawMessage(`{"draw":3,"for":"50ms"}`)},
		"lose-power-at": {Kind: "lose-power-at", Nodes: []string{"n2", "n4"}, With: json.RawMessage(`{"draw":3,"rare":true,"torn":7}`)},
		"stall-at":      {Kind: "stall-at", Nodes: []string{"n1", "n3"}, With: json.RawMessage(`{"point":"beforeSave","for":"50ms"}`)},
		"freeze":        {Kind: "freeze", Nodes: []string{"n1", "n2"}, With: json.RawMessage(`{"goroutines":2,"draw":3}`)},
		"stall-block":   {Kind: "stall-block", Nodes: []string{"n1"}, With: json.RawMessage(`{"block":"store.Write~block.1"}`)},
		"large-entry":   {Kind: "large-entry", Nodes: []string{"n1"}},
		"backlog":       {Kind: "backlog", Nodes: []string{"n1"}},
		"refuse":        {Kind: "refuse", Links: node.Link{From: "n1", To: "n2"}.Both()},
		"large-state":   {Kind: "large-state", Nodes: []string{"n1"}},
		"snapshot":      {Kind: "snapshot", Nodes: []string{"n3"}},
	}
)

// Every built-in fault action passes the conformance suite.
func TestAllActions(t *testing.T) {
	for name, kind := range nemesis.Default().Deeds() {
		if name == "upgrade" { // its heal undoes nothing, so package nemesis tests it
			continue
		}
		if name == "pause-clients" { // it has no nodes and needs clients, so package cli tests it
			continue
		}
		if name == "clear-alarms" { // it is meant to have no effect, so package nemesis tests it
			continue
		}
		d, ok := sample[name]
		require.True(t, ok, "%s: give the suite a deed to do", name)
		t.Run(name, func(t *testing.T) { Test(t, kind, d) })
	}
}

// The suite catches each faulty action, and names its defect.
func TestFaultyActionsAreCaught(t *testing.T) {
	right := nemesis.Default().Deeds()["pause"]
	d := sample["pause"]
	for want, spoil := range map[string]func(k *fault.ActionKind){
		"the kind must set About":          func(k *fault.ActionKind) { k.About = "" },
		"an operation must have no impact": func(k *fault.ActionKind) { k.Operation = true },
		"done and undone: the declared impact is {Down:[n2] ": func(k *fault.ActionKind) { // it does nothing
			k.Do = func(_ context.Context, in *fault.Injection, _ fault.Action) error {
				in.Saw("paused", []string{"n2"})
				return nil
			}
		},
		"the action recorded no evidence": func(k *fault.ActionKind) {
			k.Do = func(ctx context.Context, in *fault.Injection, _ fault.Action) error {
				in.OnHeal(func(ctx context.Context) error { return in.Node("n2").Resume(ctx) })
				return in.Node("n2").Pause(ctx)
			}
		},
		"healing it leaves {Down:[n2] ": func(k *fault.ActionKind) { // it cannot be undone
			k.Do = func(ctx context.Context, in *fault.Injection, _ fault.Action) error {
				in.Saw("paused", true)
				return in.Node("n2").Pause(ctx)
			}
		},
		"after healing the first of two faults": func(k *fault.ActionKind) { // it ignores overlapping faults
			k.Do = func(ctx context.Context, in *fault.Injection, _ fault.Action) error {
				in.OnHeal(func(ctx context.Context) error { return in.Node("n2").Resume(ctx) })
				in.Saw("paused", true)
				return in.Node("n2").Pause(ctx)
			}
		},
		"the declared impact is {Down:[n3] ": func(k *fault.ActionKind) { // it declares the wrong impact
			k.Impact = func(d fault.Action) (history.Impact, error) {
				if _, err := right.Impact(d); err != nil {
					return history.Impact{}, err
				}
				return history.Impact{Down: []string{"n3"}}, nil
			}
		},
		"the action reported success without any effect": func(k *fault.ActionKind) {
			k.Do = func(ctx context.Context, in *fault.Injection, d fault.Action) error {
				_ = right.Do(ctx, in, d)
				return nil
			}
		},
		"an unknown setting is accepted": func(k *fault.ActionKind) {
			k.Impact = func(d fault.Action) (history.Impact, error) { return history.Impact{Down: d.Nodes}, nil }
		},
		"the action declares no impact": func(k *fault.ActionKind) {
			k.Impact = func(fault.Action) (history.Impact, error) { return history.Impact{}, nil }
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			wrong := right
			spoil(&wrong)
			require.ErrorContains(t, Check(t.Context(), wrong, d), want)
		})
	}
}
