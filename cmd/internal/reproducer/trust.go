package reproducer

import (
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

// confined are the targets that refuse the flags which would point a server outside its run.
var confined = []string{"etcd", "consul"}

var (
	// plainValue matches a truth value, a number, a size or a duration, which name no file, program or host.
	plainValue = regexp.MustCompile(`^(|true|false|yes|no|on|off|-?(\d{1,9}(\.\d+)?(ns|us|µs|ms|s|m|h|[kKMG]i?B?)?)+)$`)
	// plainWord matches the choice of an option, such as --consistency stale.
	plainWord = regexp.MustCompile(`^[\w-]*$`)
)

// Unconfined returns the settings with which a run could start any program, reach a host, or write outside its
// directory. Each has the form of a flag without its dashes, and its paths are absolute.
func (f Flags) Unconfined() (all []string) {
	isConfined := slices.Contains(confined, systemOf(f["target"]))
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
		case name == "target-flag" && !isConfined:
			for _, pair := range f.sortedParts(name) {
				if _, given, _ := strings.Cut(pair, "="); !isPlain(given) {
					all = append(all, name+"="+pair)
				}
			}
		case runflag.IsOption(name) && !isPlain(value) && !plainWord.MatchString(value):
			all = append(all, name+"="+value)
		}
	}
	return all
}

// isPlain is false for an IP address, which would pass for several numbers in a row.
func isPlain(value string) bool {
	return plainValue.MatchString(value) && strings.Count(value, ".") <= 1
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

// markOf returns the file that says that this user has made a run with just these unconfined settings.
func markOf(unconfined []string) (string, error) {
	settings, err := secret.Reveal(fmt.Sprintf("%q", unconfined)) // a secret URL names a host too
	if err != nil {
		return "", err
	}
	config, err := os.UserConfigDir()
	sum := sha256.Sum256([]byte(settings))
	return filepath.Join(config, "sunder", "trusted", fmt.Sprintf("%x", sum)), err
}

// Trust notes that the user has made a run with these flags, so that its reproducers need no permission. If that cannot
// be stored, they only need the permission that [Flags.Unnamed] asks for.
func (f Flags) Trust() {
	unconfined := f.Unconfined()
	if mark, err := markOf(unconfined); unconfined != nil && err == nil && os.MkdirAll(filepath.Dir(mark), 0o700) == nil {
		_ = os.WriteFile(mark, nil, 0o600)
	}
}

// Trusted returns the unconfined settings if the user has made a run with just these, and otherwise nothing.
func (f Flags) Trusted() []string {
	if mark, err := markOf(f.Unconfined()); err != nil || !exists(mark) {
		return nil
	}
	return f.Unconfined()
}

// Unnamed returns the unconfined settings that are neither trusted nor named. The paths in named may be relative.
func (f Flags) Unnamed(named []string) []string {
	named = append(f.Trusted(), named...)
	return slices.DeleteFunc(f.Unconfined(), func(setting string) bool {
		return slices.ContainsFunc(named, func(given string) bool {
			name, value, _ := strings.Cut(given, "=")
			return slices.Contains(Flags{name: runflag.HideSecrets(name, value)}.Unconfined(), setting) || given == setting
		})
	})
}
