package workloads

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/workload"
)

// Options configure a workload of [All].
//
// Deprecated: Use [RegisterOptions].
type Options struct {
	Keys      int
	OpsPerKey int
	Mix       map[string]int
	Seed      uint64
}

// Entry is a workload of [All].
//
// Deprecated: Use [workload.Entry].
type Entry struct {
	About    string
	Checkers []string
	New      func(Options) (workload.Workload, error)
}

// All has the workloads that [New] knows: register, the only one that [Options] can describe.
//
// Deprecated: Use [Default].
var All = map[string]Entry{
	"register": {
		About:    registerEntry().About,
		Checkers: new(register).Checkers(),
		New: func(o Options) (workload.Workload, error) {
			return NewRegister(RegisterOptions{Keys: o.Keys, OpsPerKey: o.OpsPerKey, Mix: o.Mix, Seed: o.Seed})
		},
	},
}

// New returns a workload of [All] by its name.
//
// Deprecated: Use [NewRegister].
func New(name string, o Options) (workload.Workload, error) {
	entry, ok := All[name]
	if !ok {
		return nil, fmt.Errorf("unknown workload %q; choose from %s", name, strings.Join(slices.Sorted(maps.Keys(All)), ", "))
	}
	w, err := entry.New(o)
	if err != nil {
		return nil, fmt.Errorf("workload %s: %w", name, err)
	}
	return w, nil
}
