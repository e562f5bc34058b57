//go:build unix

package docker

import (
	"crypto/rand"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/internal/packets"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

type names = []capability.Name

var (
	clocks = names{capability.NodeClock}
	disks  = names{capability.NodeDisk}
	deep   = names{capability.NodeClock, capability.NodeDisk, capability.NodeFailpoint}
)

func TestNamedImages(t *testing.T) {
	for name, c := range map[string]struct {
		images   programs.Supplied
		others   []string
		required names
		want     map[string]string // nil if the options are refused
	}{
		"one":                      {images: []string{"a"}, want: map[string]string{"v1.0.0": "a"}},
		"the last counts":          {images: []string{"a", "b"}, want: map[string]string{"v1.0.0": "b"}},
		"in order":                 {[]string{"a", "b"}, []string{"v2.0.0"}, nil, map[string]string{"v1.0.0": "a", "v2.0.0": "b"}},
		"by version":               {[]string{"v2.0.0=b"}, []string{"v2.0.0"}, nil, map[string]string{"v2.0.0": "b"}},
		"too few":                  {images: []string{"a"}, others: []string{"v2.0.0"}},
		"of another version":       {images: []string{"v3.0.0=a"}},
		"without a clock":          {images: []string{"a"}, required: clocks},
		"a second without a clock": {[]string{"v2.0.0=b"}, []string{"v2.0.0"}, clocks, nil},
		"sunder's has a clock":     {[]string{builtStore}, nil, clocks, map[string]string{"v1.0.0": builtStore}},
	} {
		t.Run(name, func(t *testing.T) {
			o := &options{images: c.images}
			run := provider.Config{Target: store, Version: store.Version, OtherVersions: c.others, Required: c.required}
			if c.want == nil {
				require.ErrorContains(t, o.Check(run), "--image")
				return
			}
			require.NoError(t, o.Check(run))
			named, err := o.named(run)
			require.NoError(t, err)
			require.Equal(t, c.want, named)
		})
	}
}

// Containers get privileges only if the user asks for disk faults, and no fault is dropped without a word.
func TestOfferedCapabilities(t *testing.T) {
	noFUSE := []packets.Capability{{Name: capability.NodeDisk, Lack: "no FUSE"}}
	noLoss := []packets.Capability{{Name: capability.LinkLoss, Lack: "no numgen"}}
	loss := names{capability.LinkLoss}
	for name, c := range map[string]struct {
		faults, required  names
		diskFaults, plain bool
		edition           string
		lacks             []packets.Capability
		want              names // of those in deep
		limits            int
		refused           bool
	}{
		"a default run":                 {faults: deep, want: names{capability.NodeClock, capability.NodeFailpoint}, limits: 1},
		"with the flag":                 {faults: deep, diskFaults: true, want: deep},
		"the flag without such faults":  {faults: clocks, diskFaults: true, want: clocks},
		"a named disk fault":            {faults: disks, required: disks, want: disks},
		"a plain image":                 {faults: deep, diskFaults: true, plain: true, want: disks, limits: 1},
		"planted bugs in a plain image": {plain: true, edition: "+bugs", limits: 1},
		"planted bugs in sunder's":      {edition: "+bugs"},
		"a named fault without FUSE":    {faults: disks, required: disks, lacks: noFUSE, refused: true},
		"the flag without FUSE":         {faults: deep, diskFaults: true, lacks: noFUSE, refused: true},
		"an optional fault is lacking":  {faults: loss, lacks: noLoss, limits: 1},
		"a named fault is lacking":      {faults: loss, required: loss, lacks: noLoss, refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			fake := newFakeEngine(t, nativeInfo(t))
			fake.runAgents(t, c.lacks...)
			f := New(fake.connect(t), Config{Agent: "image"})
			defer func() { require.NoError(t, f.Close()) }()
			version := store.Version + c.edition
			run := provider.Config{Target: store, Version: version, Faults: c.faults, Required: c.required, Say: io.Discard}
			images := map[string]serverImage{version: {"image", c.plain}}
			limits, err := (&options{diskFaults: c.diskFaults}).offer(t.Context(), f, run, images)
			if c.refused {
				require.ErrorIs(t, err, capability.ErrUnsupported)
				return
			}
			require.NoError(t, err)
			require.Len(t, limits, c.limits)
			require.ElementsMatch(t, c.want, capability.Missing(deep, capability.Missing(deep, f.Can())))
			privileged := strings.Contains(fake.bodyOf("POST /containers/create"), "SYS_ADMIN")
			require.Equal(t, f.can(capability.NodeDisk), privileged)
		})
	}
}

// Derived images are removed before their bases.
func TestTheOrderOfRemoval(t *testing.T) {
	require.Less(t, rank("sunder/sunder:abc-def"), rank("sunder/files:abc"))
	require.Less(t, rank("sunder/files:abc"), rank("sunder/etcd:v3.6.16"))
	require.Equal(t, notOwn, rank("redis:7.2"))
}

// Otherwise a suite's first run builds it, silently and within its time limit.
func TestPrepareGetsTheAgent(t *testing.T) {
	newFakeEngine(t, nativeInfo(t))
	t.Setenv("PATH", "")
	err := new(options).Prepare(t.Context(), provider.Config{Target: target.Entry{Self: true}, Say: io.Discard})
	require.ErrorContains(t, err, "need a static sunder")
}

// A run with another cache directory has no lease here, so only its containers show whether it lives.
func TestAbandonedRuns(t *testing.T) {
	for name, c := range map[string]struct {
		nodes     []string // the states of their containers
		age       time.Duration
		abandoned bool
	}{
		"killed":                    {[]string{"exited", "exited"}, 0, true},
		"killed during its set-up":  {[]string{"created"}, 2 * time.Hour, true},
		"killed before any node":    {nil, 2 * time.Hour, true},
		"between probe and nodes":   {nil, time.Minute, false},
		"starting":                  {[]string{"exited", "created"}, 0, false},
		"running for a long time":   {[]string{"exited", "running"}, 2 * time.Hour, false},
		"with its container paused": {[]string{"exited", "paused"}, 2 * time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFakeEngine(t, nativeInfo(t))
			labels := object{labelRun: "night", labelLease: rand.Text(), labelPlace: "elsewhere"}
			container := func(state, network string) object {
				return object{
					"Id": "c", "Labels": labels, "State": state, "Created": time.Now().Add(-c.age).Unix(),
					"HostConfig": object{"NetworkMode": network},
				}
			}
			containers := []object{container("exited", "none")}
			for _, state := range c.nodes {
				containers = append(containers, container(state, "bridge"))
			}
			f.on("GET /containers/json", containers)
			f.on("DELETE /containers/c", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				f.on("GET /containers/json", []object{})
			}))
			engine, err := Connect(t.Context())
			require.NoError(t, err)
			defer engine.Close()

			var said strings.Builder
			engine.warnOfAbandoned(t.Context(), &said)
			engine.warnOfAbandoned(t.Context(), &said)
			require.Equal(t, c.abandoned, strings.Count(said.String(), "'sunder clean' removes them") == 1, said.String())

			byRun, err := engine.clean(t.Context(), false)
			require.NoError(t, err)
			require.NotEmpty(t, byRun[0].Kept)
			byCommand, err := engine.clean(t.Context(), true)
			require.NoError(t, err)
			require.Equal(t, c.abandoned, byCommand[0].Containers == len(containers), byCommand[0].Kept)
			require.Equal(t, c.abandoned, byCommand[0].Kept == "")
		})
	}
}
