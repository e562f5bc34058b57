package docker

import (
	"cmp"
	"context"
	"fmt"

	"github.com/moby/moby/api/types/container"
	"github.com/testcontainers/testcontainers-go"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/internal/packets"
)

// Facts describes the engine and its machine.
type Facts struct {
	Version, API, Kernel, OS, Cgroup, Storage, Root string
	CPUs                                            int
	MemoryBytes                                     int64
	Direct                                          bool // containers' addresses can be reached from here
}

// Facts returns the facts that the engine reported.
func (e *Engine) Facts() Facts {
	return Facts{
		Version: e.info.ServerVersion, API: e.api, Kernel: e.info.KernelVersion, OS: e.info.OperatingSystem,
		Cgroup: "v" + e.info.CgroupVersion + ", " + e.info.CgroupDriver, Storage: e.info.Driver, Root: e.info.DockerRootDir,
		CPUs: e.info.NCPU, MemoryBytes: e.info.MemTotal, Direct: e.direct(),
	}
}

// programVolume has the copy of sunder that the agents run.
const programVolume = "program.bin"

// prepare takes the run's lease, and runs one short-lived container of sunder's own image, without a network. It fills
// [programVolume], and finds out what the engine allows before any node exists. A second call does nothing.
func (f *Fleet) prepare(ctx context.Context) (err error) {
	if f.prepared {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*enginePatience) // also for the agent, whose stream may be silent
	defer cancel()
	if f.place, err = leasePlace(); err != nil {
		return fmt.Errorf("lease: %w", err)
	}
	if f.lease, err = takeLease(f.id, f.runDir); err != nil {
		return fmt.Errorf("lease: %w", err)
	}
	if err := f.makeVolume(ctx, programVolume); err != nil {
		return err
	}
	f.lacks = map[capability.Name]string{}
	request := testcontainers.ContainerRequest{
		Name: "probe.1", Image: f.Agent,
		HostConfigModifier: func(h *container.HostConfig) {
			h.Binds = []string{f.bind(programVolume, nodeagent.ProgramDir, "rw")}
			h.CapAdd, h.NetworkMode = append(h.CapAdd, networkCapabilities...), "none"
		},
	}
	a, err := f.startAgent(ctx, agentProgram, request)
	if err != nil && f.can(capability.NodeDisk) { // the engine may lack the device, or refuse the privileges
		f.lacks[capability.NodeDisk], request.Name = err.Error(), "probe.2"
		a, err = f.startAgent(ctx, agentProgram, request)
	}
	if err != nil {
		return fmt.Errorf("container of %s: %w", f.Agent, err)
	}
	defer a.disconnect()
	tried, err := nodeagent.Call[[]packets.Capability](ctx, a.conn, "Container.Examine", nodeagent.None{})
	if err != nil {
		return err
	}
	for _, c := range tried {
		f.lacks[c.Name] = cmp.Or(f.lacks[c.Name], c.Lack)
	}
	f.lacks[capability.NodeFileNames] = f.lacks[capability.NodeDisk]
	f.ahead, err = nodeagent.ClockOffset(func() (int64, error) {
		return nodeagent.Call[int64](ctx, a.conn, "Container.Now", nodeagent.None{})
	})
	if err == nil {
		err = nodeagent.Do(ctx, a.conn, "Container.Install", nodeagent.None{})
	}
	f.prepared = err == nil
	return err
}
