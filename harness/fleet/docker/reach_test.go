//go:build unix

package docker

import (
	"runtime"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/system"
	"github.com/stretchr/testify/require"
)

var containerID = strings.Repeat("c0", 32)

func TestAnEngineOnThisKernelIsReachedDirectly(t *testing.T) {
	f := New(newFakeEngine(t, nativeInfo(t)).connect(t), Config{})
	require.Equal(t, runtime.GOOS == "linux", f.engine.direct())
}

func TestEnginesThatForwardPorts(t *testing.T) {
	for name, change := range map[string]func(*system.Info){
		"Docker Desktop": func(i *system.Info) { i.OperatingSystem = "Docker Desktop" },
		"Colima":         func(i *system.Info) { i.KernelVersion = "6.8.0-of-a-virtual-machine" },
		"rootless":       func(i *system.Info) { i.SecurityOptions = []string{"name=seccomp", "name=rootless"} },
	} {
		t.Run(name, func(t *testing.T) {
			info := nativeInfo(t)
			change(&info)
			fake := newFakeEngine(t, info)
			fake.on("POST /networks/create", object{"Id": "net"})
			fake.runAgents(t)
			f := New(fake.connect(t), Config{Agent: "image", Image: "image"})
			defer func() { require.NoError(t, f.Close()) }()
			require.NoError(t, f.Plan(t.Context(), []string{"n1"}, []string{"client"}))
			require.Equal(t, "127.0.0.1:40001", f.pods["n1"].reach["client"])
			require.Contains(t, fake.bodyOf("POST /containers/create"), `"7001/tcp":[{"HostIp":"127.0.0.1"`)
		})
	}
}

func TestAControllerInAContainer(t *testing.T) {
	mounts := []byte("1 0 8:1 /var/lib/docker/containers/" + containerID + "/hostname /etc/hostname rw - ext4 /dev/sda1 rw\n")
	for name, c := range map[string]struct {
		networkMode   string // empty if the engine does not know the container
		joins, direct bool
	}{
		"bridge":           {"bridge", true, true},
		"host network":     {"host", false, true},
		"Docker in Docker": {"", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			fake := newFakeEngine(t, system.Info{OperatingSystem: "Docker Desktop"})
			if c.networkMode != "" {
				fake.on("GET /containers/"+containerID+"/json", object{"Id": containerID, "HostConfig": object{"NetworkMode": c.networkMode}})
			}
			fake.on("POST /networks/create", object{"Id": "net"})
			fake.on("POST /networks/net/connect", "")
			fake.runAgents(t)
			e := fake.connect(t)
			require.NoError(t, e.findController(t.Context(), mounts))
			require.Equal(t, c.direct, e.direct())
			require.False(t, e.native(), "the IDs of its processes mean nothing here")

			f := New(e, Config{Agent: "image"})
			defer func() { require.NoError(t, f.Close()) }()
			require.NoError(t, f.Plan(t.Context(), []string{"n1"}, []string{"client"}))
			connected := fake.bodyOf("POST /networks/net/connect")
			if !c.joins {
				require.Empty(t, connected)
				return
			}
			require.Contains(t, connected, containerID)
			require.Contains(t, connected, `"IPv4Address":"`+f.pods["n1"].addr.Next().String()+`"`)
		})
	}
}

func TestTheControllerLeavesANetworkBeforeItIsRemoved(t *testing.T) {
	fake := newFakeEngine(t, nativeInfo(t))
	fake.on("GET /networks", []object{{"Id": "net"}})
	fake.on("GET /containers/json", func(filters string) any {
		if strings.Contains(filters, `"network"`) {
			return []object{{"Id": "controller"}}
		}
		return []object{}
	})
	fake.on("POST /networks/net/disconnect", "")
	fake.on("DELETE /networks/net", func(string) any {
		fake.on("GET /networks", []object{})
		return ""
	})
	removed, err := fake.connect(t).remove(t.Context(), "lease")
	require.NoError(t, err)
	require.Equal(t, Cleaned{Networks: 1}, removed)
	changes := fake.changes()
	require.Len(t, changes, 2)
	require.Equal(t, "POST /networks/net/disconnect", changes[0].route)
	require.Contains(t, changes[0].body, `"controller"`)
}
