//go:build unix && integration

package docker

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/mount"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/fleettest"
	"github.com/sunder-dev/sunder/harness/node"
)

// planned returns a fleet with the container of one node, n1.
func planned(t *testing.T, c Config, wanted ...capability.Name) *Fleet {
	c.Name = t.Name()
	f := New(anEngine(t), c)
	t.Cleanup(func() { require.NoError(t, f.Close()) })
	f.Offer(wanted...)
	require.NoError(t, f.Plan(t.Context(), node.Names(1), []string{"client"}))
	for _, name := range wanted {
		if !f.can(name) && os.Getenv("CI") != "true" {
			t.Skipf("the engine lacks %s: %s", name, f.lacks[name])
		}
		require.Empty(t, f.lacks[name])
	}
	return f
}

// outputOf runs n1 to its end.
func outputOf(t *testing.T, f *Fleet, s node.Spec) string {
	var log fleettest.Output
	s.Name = "n1"
	n, err := f.Launch(t.Context(), s, &log)
	require.NoError(t, err, log.String())
	<-n.Exited()
	return log.String()
}

// withShell returns a configuration whose image has /bin/sh and /bin/cat of this machine, and further programs.
func withShell(t *testing.T, more ...string) Config {
	if runtime.GOOS != "linux" {
		t.Skip("this machine's programs do not run in a container")
	}
	e := anEngine(t)
	defer e.Close()
	own, err := ownImage()
	require.NoError(t, err)
	image, err := e.filesImage(t.Context(), append(more, "/bin/sh", "/bin/cat"), io.Discard)
	require.NoError(t, err)
	return Config{Agent: own, Image: image}
}

func TestPrivileges(t *testing.T) {
	config, disks := withShell(t), names{capability.NodeDisk, capability.NodeFileNames}
	t.Parallel()
	for name, c := range map[string]struct {
		wanted []capability.Name
		user   int
	}{
		"root": {nil, 0}, "root with disk faults": {disks, 0},
		"another user": {nil, node.NonRootID}, "another user with disk faults": {disks, node.NonRootID},
	} {
		t.Run(name, func(t *testing.T) {
			f := planned(t, config, c.wanted...)
			text := outputOf(t, f, node.Spec{
				NonRoot: c.user != 0, Dir: containerData, DataDir: containerData,
				Command: []string{"/bin/sh", "-c", "echo written >file; /bin/cat /data/file /proc/self/status /proc/mounts"},
			})
			require.Contains(t, text, "written\n")
			require.Contains(t, text, fmt.Sprintf("Uid:\t%d\t%[1]d\t%[1]d", c.user))
			require.Contains(t, text, "NoNewPrivs:\t1")
			for _, set := range []string{"Inh", "Prm", "Eff", "Amb"} {
				require.Contains(t, text, "Cap"+set+":\t0000000000000000")
			}
			require.Equal(t, c.wanted != nil, strings.Contains(text, " /data fuse"), text)

			made, err := f.engine.client.ContainerInspect(t.Context(), f.pods["n1"].id)
			require.NoError(t, err)
			host := made.HostConfig
			added := []string{"CAP_SETUID", "CAP_SETGID", "CAP_CHOWN", "CAP_NET_ADMIN", "CAP_NET_RAW"}
			if c.wanted == nil {
				require.Empty(t, host.Devices)
				require.Equal(t, []string{"no-new-privileges"}, host.SecurityOpt)
			} else {
				added = append(added, "CAP_SYS_ADMIN", "CAP_DAC_OVERRIDE")
				require.Len(t, host.Devices, 1)
			}
			require.ElementsMatch(t, added, host.CapAdd)
			require.ElementsMatch(t, []string{"ALL"}, host.CapDrop)
			require.True(t, host.ReadonlyRootfs)
			require.False(t, host.Privileged)
			for _, m := range made.Mounts {
				require.Equal(t, mount.TypeVolume, m.Type, "%s is a path of the host", m.Source)
			}
		})
	}
}

// A node keeps its files and the fault of its disk in another image, and back in the first.
func TestAChangeOfImageWithDiskFaults(t *testing.T) {
	first, second := withShell(t), withShell(t, "/bin/ls")
	t.Parallel()
	for _, nonRoot := range []bool{false, true} {
		t.Run(fmt.Sprint("NonRoot=", nonRoot), func(t *testing.T) {
			f := planned(t, first, capability.NodeDisk, capability.NodeFileNames, capability.NodeClock)
			f.AddVersion("v2", second.Image, "/bin/sh")
			var log fleettest.Output
			spec := node.Spec{Name: "n1", NonRoot: nonRoot, Dir: containerData}
			spec.Command = []string{"/bin/sh", "-c", "echo one >file"}
			launched, err := f.Launch(t.Context(), spec, &log)
			require.NoError(t, err)
			<-launched.Exited()
			n := launched.(*dockerNode)
			run := func(program, script string) string {
				before := len(log.String())
				spec.Command = []string{program, "-c", script}
				n.LaunchAs(spec)
				require.NoError(t, n.Start(t.Context()))
				<-n.Exited()
				return log.String()[before:]
			}
			require.Equal(t, "file\none\ntwo\n", run(f.ProgramOf("v2"), "/bin/ls; echo two >>file; /bin/cat file"))
			_, err = n.LoseUnsynced(nil)
			require.NoError(t, err)

			felt := n.FailDisk(node.DiskFull)
			require.Contains(t, run("/bin/sh", "echo three >>file || echo refused"), "refused")
			<-felt
			n.FailDisk("")
			_, err = n.LoseNames()
			require.NoError(t, err)
			require.Equal(t, "one\nfour\n", run("/bin/sh", "test -e /bin/ls || echo four >>file; /bin/cat file"))
			require.NoError(t, f.Inspect(t.Context()))
		})
	}
}
