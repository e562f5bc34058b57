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
)

// This file combines a reproducer with what its user chooses. A reproducer is made to be passed on, so it never decides
// on which hosts something runs, and starts none of its programs if the user names a server.

var (
	serverFlags = slices.Clip(runflag.With(runflag.Program))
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
	if targetset.IsFile(r.Target) && !strings.HasPrefix(r.Target, targetset.ExamplePrefix) {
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
	case given != "" && !targetset.IsFile(given) && systemOf(given) != r.System():
		return "", fmt.Errorf("the reproducer is for %s", r.System())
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

// Changed returns the names of the flags with which a run differs from the reproducer in its load, its faults or the
// settings of its server. Such a run may be less likely to show the finding.
func (r Reproducer) Changed(run Flags) (names []string) {
	own := r.RunFlags(r.path)
	for _, name := range slices.Sorted(maps.Keys(run.without(slices.Concat(serverFlags, hostFlags)...))) {
		isMissing := func(part string) bool { return !slices.Contains(run.parts(name), part) }
		differs := own[name] != run[name]
		if runflag.Has(name, runflag.Pairs) {
			differs = slices.ContainsFunc(own.parts(name), isMissing)
		}
		if differs && name != "seed" && runflag.Has(name, runflag.Load|runflag.Faults|runflag.Server) {
			names = append(names, "--"+name)
		}
	}
	return names
}
