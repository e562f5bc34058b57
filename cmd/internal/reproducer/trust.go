package reproducer

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/secret"
)

// Reproducers and runs are made to be passed on, so they are data. This file decides which of their settings could do
// more than test a server that sunder supplies, and remembers those that this user has run.

// confined has the targets whose flags sunder knows, with those flags that can name a path or an address. etcd and
// Consul refuse such flags. Any flag of another server may be one, whatever its value looks like.
var confined = map[string][]string{
	"etcd": nil, "consul": nil, "raft": placement, "paxos": placement, "bully": placement,
}

var placement = []string{"client", "dir", "id", "peers"}

// plainOption matches a choice, a number or a duration, as in --consistency stale.
var plainOption = regexp.MustCompile(`^([\w-]*|\d*\.\d+[a-z]*)$`)

// unconfined returns the settings with which a run could start any program, reach a host, or write outside its
// directory. Each has the form of a flag without its dashes, and its paths are absolute.
func (f Flags) unconfined() (all []string) {
	risky, isConfined := confined[systemName(f["target"])]
	for _, name := range slices.Sorted(maps.Keys(f)) {
		switch value := f[name]; {
		case value == "":
		case name == "target":
			if targetset.IsFile(value) && !targetset.IsExample(value) {
				path, _ := targetset.SplitFile(value)
				all = append(all, name+"="+absolute(path))
			}
		case name == "source", name == "program", slices.Contains(hostFlags, name):
			all = append(all, name+"="+absolute(value))
		case name == "image":
			all = append(all, name+"="+value)
		case name == "target-flag":
			for _, pair := range f.sortedParts(name) {
				if flag, _, _ := strings.Cut(pair, "="); !isConfined || slices.Contains(risky, strings.Trim(flag, `"`)) {
					all = append(all, name+"="+pair)
				}
			}
		case runflag.IsOption(name) && !plainOption.MatchString(value):
			all = append(all, name+"="+value)
		}
	}
	return all
}

// absolute makes each path of a list absolute.
func absolute(list string) string {
	paths := strings.Split(list, ",")
	for i, path := range paths {
		if whole, err := filepath.Abs(path); err == nil { // without a working directory, it leads nowhere
			paths[i] = whole
		}
	}
	return strings.Join(paths, ",")
}

// marks returns, for each unconfined setting, the file that says that this user has run it with the same server.
func (f Flags) marks() map[string]string {
	config, err := os.UserConfigDir()
	if err != nil {
		return nil
	}
	server := f.without("target-flag").unconfined()
	marks := map[string]string{}
	for _, setting := range f.unconfined() {
		// A secret URL names a host too. Without its variable, no run starts.
		text, _ := secret.Reveal(fmt.Sprintf("%q %q %q", systemName(f["target"]), server, setting))
		marks[setting] = filepath.Join(config, "sunder", "trusted", fmt.Sprintf("%x", sha256.Sum256([]byte(text))))
	}
	return marks
}

// systemName returns the name of a built-in target, and "" for a target file.
func systemName(target string) string {
	if targetset.IsFile(target) && !targetset.IsExample(target) {
		return ""
	}
	return systemOf(cmp.Or(target, "raft"))
}

// Trust notes that the user has made a run with these flags, so that its reproducers need no permission. If that cannot
// be stored, they only need the permission that [Flags.Unnamed] asks for.
func (f Flags) Trust() {
	for _, mark := range f.marks() {
		if os.MkdirAll(filepath.Dir(mark), 0o700) == nil {
			_ = os.WriteFile(mark, nil, 0o600)
		}
	}
}

// Trusted returns the unconfined settings that the user has run with the same server.
func (f Flags) Trusted() (all []string) {
	for setting, mark := range f.marks() {
		if exists(mark) {
			all = append(all, setting)
		}
	}
	return all
}

// Unnamed returns the unconfined settings that are neither trusted nor named. The paths in named may be relative.
func (f Flags) Unnamed(named []string) []string {
	named = append(f.Trusted(), named...)
	return slices.DeleteFunc(f.unconfined(), func(setting string) bool {
		return slices.ContainsFunc(named, func(given string) bool {
			name, value, _ := strings.Cut(given, "=")
			isSame := name+"="+runflag.HideSecrets(name, value) == setting
			return isSame || slices.Contains(Flags{name: value}.unconfined(), setting)
		})
	})
}

// Named returns all flags, and each of their pairs, in the form that [Flags.Unnamed] takes.
func (f Flags) Named() (all []string) {
	for name := range f {
		for _, part := range f.parts(name) {
			all = append(all, name+"="+part)
		}
	}
	return all
}
