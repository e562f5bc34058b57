package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// fallbacks returns the settings that suit a target that lacks some of the workloads' operations, or may be slow.
// Settings that the user gave are not overridden. [Spec.build] reports the workloads that still do not fit.
func (s *Spec) fallbacks(system Target) Settings {
	fallbacks := Settings{}
	for name := range strings.SplitSeq(s.Workload, ",") {
		w, _ := s.workload(name)
		if a, ok := w.(workload.FallbackProvider); ok {
			maps.Copy(fallbacks, a.OptionsWithout(capability.Missing(w.Needs(), target.Capabilities(system.Target))))
		}
	}
	maps.DeleteFunc(fallbacks, func(name, _ string) bool { return s.Given[name] || s.Parts.Owners[name] == nil })
	mayBeSlow := target.Adapts(system.Target) || s.Given["server-config"]
	if s.randomTimeout && s.OpTimeout < sunder.DefaultOpTimeout && mayBeSlow {
		fallbacks["op-timeout"] = sunder.DefaultOpTimeout.String() // a slow system would never answer in time
	}
	if w, ok := system.Target.(target.RoleProvider); ok && len(w.Roles()) > 0 {
		for _, name := range []string{"launch-timeout", "recover-timeout"} {
			if !s.Given[name] {
				fallbacks[name] = rolesPatience
			}
		}
	}
	return fallbacks
}

// rolesPatience is for systems with roles, which start and recover in stages: a standby may first copy its primary.
const rolesPatience = "1m0s"

// workloads creates the chosen workloads, and checks that the target supports them.
func (s *Spec) workloads(target Target) (chosen []workload.Named, err error) {
	for name := range strings.SplitSeq(s.Workload, ",") {
		w, err := s.workload(name)
		if err != nil {
			return nil, err
		}
		if err := target.fitWorkload(name, w); err != nil {
			return nil, fmt.Errorf("--workload: %w", err)
		}
		if h, ok := w.(workload.Hosted); ok {
			h.Host(s.hosted(target))
		}
		chosen = append(chosen, workload.Named{Name: name, Workload: w})
	}
	return chosen, nil
}

// firstSender returns the index of the first of some workloads that has the requests of a trigger, or -1.
func (s *Spec) firstSender(names []string, trigger string) int {
	return slices.IndexFunc(names, func(name string) bool {
		w, _ := s.workload(name) // the run creates its own, and reports the error
		a, ok := w.(workload.Avoider)
		return ok && a.Avoid(trigger)
	})
}

// provokingFirst moves a workload that provokes a bug of --known-bugs to the front, where no setting displaces it.
func (s *Spec) provokingFirst(names []string, entry target.Entry) []string {
	for _, b := range entry.KnownBugs {
		if !slices.Contains(s.FailOnBugs, b.Name()) {
			continue
		}
		if i := s.firstSender(names, b.Trigger); i > 0 {
			return slices.Concat(names[i:i+1], names[:i], names[i+1:])
		}
	}
	return names
}

func (s *Spec) workload(name string) (workload.Workload, error) {
	newWorkload, err := suggest.Find("workload", s.Parts.Workloads, name)
	if err != nil {
		return nil, fmt.Errorf("--workload: %w", err)
	}
	w, err := newWorkload(s.Seed)
	if err != nil {
		return nil, fmt.Errorf("workload %s: %w", name, err)
	}
	return w, nil
}
