package reproducer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/prose"
)

// This file combines a reproducer with what its user chooses. A reproducer is made to be passed on, so it never decides
// on which hosts something runs, and starts none of its programs if the user names a server.

var (
	serverFlags = runflag.With(runflag.Program)
	hostFlags   = []string{"attach", "hosts"}
)

// ErrAttached refuses to repeat a run of --attach.
var ErrAttached = errors.New("stored faults are not injected into a cluster that sunder did not start")

// System returns the name of its target without a version, or its target file.
func (r Reproducer) System() string { return systemOf(cmp.Or(r.Target, "raft")) }

func systemOf(target string) string {
	if i := strings.IndexAny(target, "@+"); i > 0 && !targetset.IsFile(target) {
		return target[:i]
	}
	return target
}

// Starts names what its own server is, unless sunder supplies that: a target file, a working tree, a program or an
// image. Any of those can run whatever it likes.
func (r Reproducer) Starts() (all []string) {
	if targetset.IsFile(r.Target) && !targetset.IsExample(r.Target) {
		all = append(all, "the target file "+r.Target)
	}
	for _, flag := range []string{"source", "program", "image"} {
		if r.Flags[flag] != "" {
			all = append(all, fmt.Sprintf("the %s %s", flag, r.Flags[flag]))
		}
	}
	return all
}

// For returns the reproducer with the flags that its user has given. Pairs are merged by their names.
func (r Reproducer) For(given Flags) (Reproducer, error) {
	own := r.Settings().without(hostFlags...)
	switch {
	case r.Flags["attach"] != "" && given["attach"] == "":
		return r, ErrAttached
	case r.Flags["hosts"] != "" && given["hosts"]+given["fleet"] == "":
		return r, errors.New("the hosts of a reproducer are not used; name your own hosts, or another fleet")
	}

	if given["target"]+given["source"]+given["program"]+given["image"] != "" {
		target, err := r.targetFor(given["target"])
		if err != nil {
			return r, err
		}
		own = own.without(serverFlags...).with("target", target)
	}
	return r.With(own.Merge(given)), nil
}

// targetFor returns the target of a run on another server than its own. given is empty if that server is no target.
func (r Reproducer) targetFor(given string) (string, error) {
	switch {
	case given == "" && (Reproducer{Target: r.Target}).Starts() != nil:
		return "", fmt.Errorf("the reproducer's target file %s could start any program; name a target file instead", r.Target)
	case targetset.IsFile(given):
	case given != "" && systemOf(given) != r.System():
		return "", fmt.Errorf("the reproducer is for %s", r.System())
	case strings.Contains(r.Target, ",") && !strings.Contains(given, ","):
		return "", fmt.Errorf("the reproducer mixes versions; name two in the target, as in %s", r.Target)
	}
	return cmp.Or(given, r.System()), nil
}

// Merge returns the flags with those of other in their place. Of a flag with pairs, only those pairs are replaced that
// other names too.
func (f Flags) Merge(other Flags) Flags {
	merged := f.without()
	maps.Copy(merged, other)
	for name := range other {
		if !runflag.Has(name, runflag.Pairs) || f[name] == "" {
			continue
		}
		isReplaced := func(pair string) bool {
			key, _, _ := strings.Cut(pair, "=")
			return slices.ContainsFunc(other.parts(name), func(p string) bool { return strings.HasPrefix(p, key+"=") })
		}
		merged = merged.withParts(name, append(slices.DeleteFunc(f.parts(name), isReplaced), other.parts(name)...))
	}
	return merged
}

// Doubts says why a run with some flags may be less likely to show the finding than the reproducer's tries were.
func (r Reproducer) Doubts(run Flags) (doubts []string) {
	own := r.RunFlags(r.path)
	var changed []string
	for _, name := range slices.Sorted(maps.Keys(run.without(slices.Concat(serverFlags, hostFlags)...))) {
		matters := name != "seed" && name != "fleet" && !runflag.Has(name, runflag.Checking|runflag.Output)
		if matters && !slices.Equal(own.sortedParts(name), run.sortedParts(name)) {
			changed = append(changed, "--"+name)
		}
	}
	if targetset.IsFile(run["target"]) && !targetset.IsFile(r.Target) {
		changed = append(changed, "--target")
	}
	if r.Rate.Fleet != "" && run["fleet"] != "auto" && run["fleet"] != r.Rate.Fleet {
		changed = append(changed, "--fleet")
	}

	if changed != nil {
		doubts = append(doubts, "it differs from its reproducer in "+prose.List(changed))
	}
	if r.Rate.Of != "" && !r.IsMeasured() {
		doubts = append(doubts, "its reproducer was edited after its rate was measured")
	}
	if numbered := r.NumberedPlaces(); numbered != nil {
		doubts = append(doubts, prose.List(numbered)+" may mean another statement after an edit of the server")
	}
	return doubts
}
