//go:build unix

package docker

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/docker/docker/api/types/events"
	"github.com/stretchr/testify/require"
)

func TestAFleetWithPodmansAnswers(t *testing.T) {
	fake := newFakeEngine(t, nativeInfo(t))
	fake.runAgents(t)
	var refused atomic.Bool
	fake.on("POST /networks/create", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !refused.Swap(true) {
			w.WriteHeader(http.StatusInternalServerError)
			fmt.Fprint(w, `{"message": "subnet 10.200.0.0/24 is already used on the host or by another config"}`)
			return
		}
		fmt.Fprint(w, `{"Id": "net"}`)
	}))
	f := New(fake.connect(t), Config{Agent: "image"})
	defer func() { require.NoError(t, f.Close()) }()
	require.NoError(t, f.Plan(t.Context(), []string{"n1"}, []string{"client"}))

	volumes := 0
	for _, r := range fake.changes() {
		if r.route == "POST /volumes/create" {
			volumes++
			require.Contains(t, r.body, labelLease)
		}
	}
	require.Equal(t, len(f.volumes(f.pods["n1"])), volumes)

	endpoint := object{"NetworkID": f.networkName(), "IPAddress": f.pods["n1"].addr.String()}
	fake.on("GET /containers/"+f.pods["n1"].id+"/json", object{
		"State": object{"Running": true}, "NetworkSettings": object{"Networks": object{f.networkName(): endpoint}},
	})
	require.NoError(t, f.Inspect(t.Context()))

	f.noteEvent(events.Message{Action: events.ActionDisconnect, Actor: events.Actor{ID: f.pods["n1"].id}})
	require.ErrorContains(t, f.Inspect(t.Context()), wasDisconnected)
}

func TestPodmansImageNames(t *testing.T) {
	fake := newFakeEngine(t, nativeInfo(t))
	fake.on("GET /images/json", []object{{"RepoTags": []string{"docker.io/sunder/sunder:1", "localhost/sunder/sunder:2"}}})
	images, err := fake.connect(t).Images(t.Context())
	require.NoError(t, err)
	require.Len(t, images, 2)
	for _, i := range images {
		require.Equal(t, ofSelf, rank(i.Ref), i.Ref)
	}
}

func TestAFailedAttachSaysWhy(t *testing.T) {
	fake := newFakeEngine(t, nativeInfo(t))
	fake.runAgents(t)
	refuse := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusConflict)
		fmt.Fprint(w, `{"message": "crun: cgroups in hybrid mode not supported"}`)
	})
	for _, action := range []string{"/attach", "/start"} {
		fake.on("POST /containers/"+strings.Repeat("a0", 32)+action, refuse)
	}
	f := New(fake.connect(t), Config{Agent: "image"})
	defer func() { require.NoError(t, f.Close()) }()
	require.ErrorContains(t, f.prepare(t.Context()), "cgroups in hybrid mode")
}

func TestOnlyDockerGetsNoNewPrivileges(t *testing.T) {
	for component, want := range map[string]bool{"Engine": true, "Podman Engine": false} {
		fake := newFakeEngine(t, nativeInfo(t))
		fake.on("GET /version", object{"Components": []object{{"Name": component}}})
		fake.runAgents(t)
		f := New(fake.connect(t), Config{Agent: "image"})
		require.NoError(t, f.prepare(t.Context()))
		require.Equal(t, want, strings.Contains(fake.bodyOf("POST /containers/create"), "no-new-privileges"), component)
		require.NoError(t, f.Close())
	}
}
