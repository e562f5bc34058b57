// Package deploy has what the targets etcd and Consul share to run as users deploy them: from a configuration file,
// with TLS, and with authentication. All keys and passwords are made for one run.
package deploy

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/secret"
)

// Options say how a cluster is deployed.
type Options struct {
	Files     paths
	TLS, Auth bool
}

// paths is a flag that may be repeated.
type paths []string

func (p *paths) String() string { return strings.Join(*p, ",") }

func (p *paths) Set(text string) error {
	if text == "" {
		return errors.New("the path is empty; give one, or leave the flag out")
	}
	*p = append(*p, programs.SplitPaths(text)...)
	return nil
}

// Declare declares the options as flags.
func Declare(flags *flag.FlagSet) *Options {
	o := &Options{}
	flags.Var(&o.Files, "server-config", "your own configuration `file` of the servers, or Consul's directory; "+
		"may be repeated; sunder replaces addresses, paths, secrets and logging")
	flags.BoolVar(&o.TLS, "tls", false, "use mutual TLS for clients and peers, with certificates made for the run")
	flags.BoolVar(&o.Auth, "auth", false,
		"turn on etcd's authentication or Consul's ACLs; the default workloads then include access")
	return o
}

// Check returns an error if the options contradict each other.
func (o Options) Check() error {
	if o.TLS && len(o.Files) > 0 {
		return errors.New("--server-config decides whether TLS is used; remove --tls")
	}
	return nil
}

// A Tree is a configuration file: nested maps of settings. A path joins their keys with dots.
type Tree map[string]any

// Get returns the value at a path, or nil.
func (t Tree) Get(path string) any {
	key, rest, nested := strings.Cut(path, ".")
	if !nested {
		return t[key]
	}
	section, _ := t[key].(map[string]any)
	return Tree(section).Get(rest)
}

// Text returns the value at a path as text, or "" if there is none.
func (t Tree) Text(path string) string {
	if value := t.Get(path); value != nil {
		return fmt.Sprint(value)
	}
	return ""
}

// With returns a tree that has a value at a path, or none if it is nil. It does not change t.
func (t Tree) With(path string, value any) Tree {
	changed := Tree{}
	maps.Copy(changed, t)
	key, rest, nested := strings.Cut(path, ".")
	section, _ := t[key].(map[string]any)
	switch {
	case nested && (section != nil || value != nil):
		changed[key] = map[string]any(Tree(section).With(rest, value))
	case nested:
	case value == nil:
		delete(changed, key)
	default:
		changed[key] = value
	}
	return changed
}

// Add puts a value at a path, unless it is nil. Unlike [Tree.With], it changes t and copies nothing.
func (t Tree) Add(path string, value any) {
	switch key, rest, nested := strings.Cut(path, "."); {
	case value == nil:
	case nested:
		t.Section(key).Add(rest, value)
	default:
		t[key] = value
	}
}

// Section returns the section under a key, and adds it to t if there is none.
func (t Tree) Section(key string) Tree {
	section, ok := t[key].(map[string]any)
	if !ok {
		section = map[string]any{}
		t[key] = section
	}
	return section
}

// Paths returns the paths of all values other than sections, sorted.
func (t Tree) Paths() (paths []string) {
	for _, key := range slices.Sorted(maps.Keys(t)) {
		section, nested := t[key].(map[string]any)
		if !nested {
			paths = append(paths, key)
		}
		for _, path := range Tree(section).Paths() {
			paths = append(paths, key+"."+path)
		}
	}
	return paths
}

// The common reasons why a server does not get a setting as the user wrote it.
const (
	ReasonPlace   = "the test cluster has its own members, addresses and paths"
	ReasonSecret  = "each run makes its own certificates and secrets"
	ReasonLogs    = "sunder reads the servers' logs"
	ReasonOutside = "it concerns hosts, files or programs outside the run"
)

// MaxValue limits the text of a reported setting.
const MaxValue = 200

// Compare lists the settings of a user's file, and what became of them in the file that a server gets. It leaves out
// the values of the hidden paths, which are secret or differ between members, and the values that were not kept.
func Compare(given, used Tree, hidden func(path string) bool) (settings []history.Setting) {
	for _, path := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(given.Paths(), used.Paths())))) {
		s := history.Setting{Name: path, Source: history.FromSunder}
		switch value := used.Text(path); {
		case value == "" && given.Text(path) == "":
			continue
		case value == "":
			s.Source = history.Removed
		case hidden(path):
		case value == given.Text(path) && secret.IsNamed(path, value):
			secret.Add(value)
			s.Source = history.FromFile
		case value == given.Text(path):
			s.Source = history.FromFile
			fallthrough
		default:
			s.Value = foreign.Clip(secret.Redact(value), MaxValue)
		}
		settings = append(settings, s)
	}
	return settings
}

// Encrypted is what a run with TLS between members leaves unchecked.
const Encrypted = "Raft's rules on the wire, because the members' messages are encrypted"

// ConfiguresRuntime reports whether a variable of a deployment tunes the server's Go runtime. Servers get those.
func ConfiguresRuntime(variable string) bool {
	return slices.Contains([]string{"GOGC", "GOMAXPROCS", "GOMEMLIMIT"}, variable)
}
