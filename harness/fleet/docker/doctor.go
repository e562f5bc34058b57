package docker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/internal/packets"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// costs names the faults that need each capability of the kernel.
var costs = map[capability.Name]string{
	capability.LinkCut:     "no partitions in containers; the local fleet has them",
	capability.LinkLoss:    "no nemesis loss",
	capability.LinkDelay:   "no nemesis delay",
	capability.LinkRate:    "no nemesis rate",
	capability.LinkReorder: "no nemesis reorder",
	capability.LinkCorrupt: "no nemesis corrupt",

	capability.LinkDuplicate:      "no nemesis duplicate",
	capability.LinkHold:           "no nemesis hold",
	capability.LinkHoldConnection: "no nemesis hold-connection",
	capability.LinkReset:          "no nemesis reset",
	capability.LinkRefuse:         "no nemesis refuse",
	capability.LinkTap:            "Raft's rules are not checked on the wire, and no trigger can wait for a message",
	capability.NodeDisk:           "no power failures or disk faults",
}

// remedy says how to get an engine that has a capability. It does not depend on the controller's operating system.
func remedy(lacking capability.Name) string {
	const orElse = "; or run without the faults that need it"
	switch lacking {
	case capability.NodeDisk, capability.NodeFileNames:
		return "use an engine that can give a container /dev/fuse and SYS_ADMIN ('modprobe fuse' on its machine creates " +
			"the device)" + orElse
	case capability.LinkTap:
		return "use an engine that can give a container NET_RAW" + orElse
	}
	return "use an engine whose kernel has nftables with its queue and dup modules" + orElse
}

// examine checks what the engine and its kernel can do. It builds nothing.
func examine(ctx context.Context, e provider.Examination) []provider.Prerequisite {
	engine, err := connect(ctx)
	if err != nil {
		return []provider.Prerequisite{failure(ctx, "engine", err,
			"no --fleet docker (etcd and Consul also run on --fleet netns); start Docker, or set DOCKER_HOST")}
	}
	defer engine.Close()
	f := engine.Facts()
	all := []provider.Prerequisite{
		{
			What: "engine",
			Has:  fmt.Sprintf("%s, API %s, %s, %d CPUs, %.1f GB", f.Version, f.API, f.OS, f.CPUs, float64(f.MemoryBytes)/1e9),
		},
		{What: "cgroup", Has: f.Cgroup},
		{What: "kernel", Has: f.Kernel},
		disk(f.Root),
	}
	if !f.Direct {
		all = append(
			all,
			provider.Prerequisite{
				What: "addresses",
				Lack: "containers cannot be reached directly, so clients go through ports that the engine forwards",
				Cost: "a call to a dead node is accepted and then lost, so more calls are indeterminate",
			},
		)
	}
	images := servers(ctx, engine, e.Targets) // first, because running a container may use up the time
	return slices.Concat(all, kernel(ctx, engine), images)
}

// failure is the finding of a check that returned an error. If time ran out, the error says nothing about the feature.
func failure(ctx context.Context, what string, err error, cost string) provider.Prerequisite {
	if ctx.Err() != nil {
		return provider.Prerequisite{What: what, Unknown: "the container engine did not answer in time"}
	}
	return provider.Prerequisite{What: what, Lack: err.Error(), Cost: cost}
}

// disk checks the engine's free disk space.
func disk(root string) provider.Prerequisite {
	const need = 2 << 30
	var s unix.Statfs_t
	if runtime.GOOS != "linux" || unix.Statfs(root, &s) != nil {
		return provider.Prerequisite{What: "disk", Has: "not checked: the engine keeps its data elsewhere"}
	}
	free := s.Bavail * uint64(s.Bsize)
	if free < need {
		return provider.Prerequisite{
			What: "disk",
			Lack: fmt.Sprintf("%.1f GB free in %s", float64(free)/1e9, root),
			Cost: "images and node data may not fit; keep a few GB free",
		}
	}
	return provider.Prerequisite{What: "disk", Has: fmt.Sprintf("%.1f GB free in %s", float64(free)/1e9, root)}
}

// kernel checks what the engine's kernel can do, in a container of the newest image of sunder that exists.
func kernel(ctx context.Context, engine *Engine) []provider.Prerequisite {
	failed := func(err error) []provider.Prerequisite {
		return []provider.Prerequisite{
			failure(ctx, "containers", err, "no --fleet docker, whose pods are created in the same way"),
		}
	}
	images, err := engine.Images(ctx)
	if err != nil {
		return failed(err)
	}
	images = slices.DeleteFunc(images, func(i Image) bool { return rank(i.Ref) != ofSelf })
	unchecked := []provider.Prerequisite{{
		What:    "containers",
		Unknown: "not checked: it needs an image of this sunder, which 'sunder images build raft' or the first run makes",
	}}
	unsuited := programs.CheckSelf(engine.arch())
	if unsuited != nil {
		unchecked[0].Unknown += "; " + unsuited.Error()
	}
	if len(images) == 0 {
		return unchecked
	}
	image := slices.MaxFunc(images, func(a, b Image) int { return a.Made.Compare(b.Made) }).Ref
	f := New(engine, Config{Name: "probe", Agent: image})
	f.Offer(capability.NodeDisk) // for a container without a network, in which only sunder runs
	switch err := errors.Join(f.prepare(ctx), f.release()); {
	case errors.Is(err, nodeagent.ErrNoAgent) && ctx.Err() == nil: // the image is of another release
		return unchecked
	case err != nil:
		return failed(err)
	}
	all := []provider.Prerequisite{{What: "containers", Has: "a test container was created, run and removed"}}
	if unsuited != nil { // the image may be of another build
		all[0] = provider.Prerequisite{What: "containers", Unknown: "the engine works, but " + unsuited.Error()}
	}
	for _, c := range append(packets.Can(), capability.LinkTap, capability.NodeDisk) {
		all = append(all, provider.Prerequisite{
			What: string(c), Has: "tried in a container", Lack: f.lacks[c], Cost: costs[c],
		})
	}
	return all
}

// servers checks which images of targets exist.
func servers(ctx context.Context, engine *Engine, targets map[string]target.Entry) (all []provider.Prerequisite) {
	for _, name := range slices.Sorted(maps.Keys(targets)) {
		t := targets[name]
		if t.Self || t.Installed {
			continue
		}
		found := provider.Prerequisite{
			What: name, Lack: "no image of " + t.Version + " is here",
			Cost: fmt.Sprintf("the first run builds or pulls it; to build it now: sunder images build %s", name),
		}
		official, built := Images(t, t.Version)
		for _, ref := range []string{built, official} {
			if ref == "" {
				continue
			}
			_, ok, err := engine.HasImage(ctx, ref)
			if ok {
				found = provider.Prerequisite{What: name, Has: ref}
				break
			}
			if err != nil {
				found = failure(ctx, name, err, found.Cost)
			}
		}
		all = append(all, found)
	}
	return all
}
