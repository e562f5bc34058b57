//go:build unix

package docker

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/target"
)

var storeExamination = provider.Examination{Say: io.Discard, Targets: map[string]target.Entry{
	"store": {Version: "v1", Image: func(string) string { return "store" }},
}}

func byName(findings []provider.Prerequisite) map[string]provider.Prerequisite {
	all := map[string]provider.Prerequisite{}
	for _, f := range findings {
		all[f.What] = f
	}
	return all
}

func TestDoctorBuildsNothing(t *testing.T) {
	fake := newFakeEngine(t, nativeInfo(t))
	found := byName(examine(t.Context(), storeExamination))
	require.NotEmpty(t, found["engine"].Has)
	require.Empty(t, found["containers"].Lack)
	require.Contains(t, found["containers"].Unknown, "sunder images build raft")
	require.Contains(t, found["containers"].Unknown, "must first build a static sunder", "a test is not the command")
	require.Contains(t, found["store"].Lack, "no image of v1")
	require.Empty(t, fake.changes())
}

func TestDoctorTimeoutIsNotAMissingFeature(t *testing.T) {
	for route, what := range map[string]string{
		"HEAD /_ping": "engine", "GET /info": "engine", "GET /images/store/json": "store", "GET /images/json": "containers",
	} {
		t.Run(strings.ReplaceAll(route, "/", ""), func(t *testing.T) {
			fake := newFakeEngine(t, nativeInfo(t))
			ctx, giveUp := context.WithCancel(t.Context())
			defer giveUp()
			fake.on("GET /images/store/json", object{})
			fake.on(route, func(string) any {
				giveUp() // time out while this request is pending
				return hang{}
			})
			found := byName(examine(ctx, storeExamination))
			require.Equal(t, provider.Prerequisite{What: what, Unknown: "the container engine did not answer in time"}, found[what])
			require.Empty(t, found["containers"].Lack)
		})
	}
}
