package nemesis

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
)

// A link fault hits every link of its target nodes exactly once in each direction, with its variant's severity.
func TestLinksOfNodes(t *testing.T) {
	settings := map[string]func(variant string) any{
		"loss": func(s string) any { return shares[s] }, "reorder": func(s string) any { return shares[s] },
		"duplicate": func(s string) any { return shares[s] }, "corrupt": func(s string) any { return shares[s] },
		"delay": func(s string) any { return delays[s] }, "rate": func(s string) any { return rates[s] },
	}
	for name, of := range settings {
		family := Default()[name]
		rapid.Check(t, func(t *rapid.T) {
			r, v := aRun(t)
			variant := rapid.SampledFrom(family.Variants).Draw(t, "shape")
			f := family.New(variant, possible(v, rapid.SampledFrom(anyNodes).Draw(t, "aim"))).Next(r, v)
			if len(v.Nodes) == 1 {
				require.Nil(t, f, "one node has no links")
				return
			}
			require.Equal(t, name, f.Family)
			require.Len(t, f.Deeds, 1)
			action := f.Deeds[0]
			with, err := json.Marshal(of(variant))
			require.NoError(t, err)
			require.JSONEq(t, string(with), string(action.With))
			require.NoError(t, Default().Deeds().Check(*f, v.Nodes))
			require.True(t, symmetric(action.Links))
			seen := map[node.Link]bool{}
			for _, link := range action.Links {
				require.False(t, seen[link], "%v twice", link)
				seen[link] = true
				require.True(t, slices.Contains(f.Nodes, link.From) || slices.Contains(f.Nodes, link.To))
			}
		})
	}
}

// Invalid settings are rejected.
func TestSettingsOfLinks(t *testing.T) {
	links := []node.Link{{From: "n1", To: "n2"}}
	for action, wrong := range map[string][]string{
		"lose":            {`{"share":0}`, `{"share":1}`, `{"part":0.5}`},
		"reorder":         {`{"share":-1}`},
		"duplicate":       {`{}`},
		"corrupt":         {`{"share":"0.5"}`},
		"delay":           {`{"by":"0s"}`, `{"by":"1h"}`, `{"by":"1s","jitter":"-1s"}`, `{"by":"1s","jitter":"3s"}`},
		"hold":            {`{"rank":1}`},
		"hold-connection": {`{"rank":-1}`, `{"rank":"busiest"}`},
		"narrow":          {`{"bytes_per_s":10}`, `{}`},
		"flap":            {`{"cut":"0s","open":"1ms","seed":1}`, `{"cut":"1ms","seed":1}`, `{"cut":"1ms","open":"1h","seed":1}`},
	} {
		for _, with := range wrong {
			kind := Default().Deeds()[action]
			_, err := kind.Impact(fault.Action{Kind: action, Links: links, With: json.RawMessage(with)})
			require.Error(t, err, "%s %s", action, with)
		}
	}
}
