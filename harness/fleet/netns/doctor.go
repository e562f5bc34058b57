package netns

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"

	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/programs"
)

// examine does what a run would do: it makes namespaces, a bridge, interfaces and packet rules, and sends a packet.
func examine(ctx context.Context, e provider.Examination) []provider.Prerequisite {
	tried := provider.Prerequisite{
		What: "namespaces", Cost: "no --fleet netns, which runs real servers without containers or root",
	}
	switch role, err := works(ctx); {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		tried = provider.Prerequisite{What: tried.What, Unknown: "the check did not finish in time"}
	case err != nil:
		tried.Lack = err.Error()
	default:
		tried.Has = "created with interfaces and packet rules; a packet passed, and a cut " +
			"dropped one" + limitation(role)
	}
	disks := provider.Prerequisite{What: "disks", Cost: "no faults of disks (--nemesis power, slow-disk, disk-error)"}
	if device, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0); err != nil {
		disks.Lack = err.Error()
	} else {
		disks.Has = "/dev/fuse can be opened: nodes of the netns fleet have disks that can fail"
		_ = device.Close() // it was not used
	}
	all := []provider.Prerequisite{tried, disks}
	for _, name := range slices.Sorted(maps.Keys(e.Targets)) {
		t := e.Targets[name]
		if t.Recipe == nil {
			continue
		}
		found := provider.Prerequisite{
			What: name, Cost: "the first run on the netns fleet builds it, or: sunder build " + name,
		}
		switch path, there, err := programs.Cached(t.Source(t.Version), runtime.GOARCH); {
		case err != nil:
			found.Lack = err.Error()
		case !there:
			found.Lack = fmt.Sprintf("the program of %s is not built yet", t.Version)
		default:
			found.Has = path
		}
		all = append(all, found)
	}
	return all
}
