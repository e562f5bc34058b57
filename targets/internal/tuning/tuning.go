// Package tuning has what etcd and Consul share to vary a server's internal limits and feature flags.
package tuning

import (
	"encoding/csv"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// A Limit is an internal limit of a server, and the values that a search gives it.
type Limit struct {
	programs.Limit
	Small []int64 // empty if only users set it
}

// Declared returns limits as a recipe has them.
func Declared(limits []Limit) (declared []programs.Limit) {
	for _, l := range limits {
		declared = append(declared, l.Limit)
	}
	return declared
}

// Choose gives each limit one of its small values in half of the runs. A small limit can keep a run from reaching
// another one, so they are not all set together.
func Choose(r *rand.Rand, limits []Limit) map[string]int64 {
	chosen := map[string]int64{}
	for _, l := range limits {
		if len(l.Small) > 0 && r.IntN(2) == 0 {
			chosen[l.Name] = OneOf(r, l.Small...)
		}
	}
	return chosen
}

// OneOf returns one of the values at random.
func OneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// Settings returns limits and server flags as the settings of a run, for target.Entry.Search. It sometimes adds
// authentication, or a cluster of one member, which has no peer to repair what it loses.
func Settings(r *rand.Rand, limits map[string]int64, flags map[string]string) map[string]string {
	const authOneIn, aloneOneIn = 5, 8
	settings := map[string]string{}
	if r.IntN(authOneIn) == 0 {
		settings["auth"] = "true"
	}
	if r.IntN(aloneOneIn) == 0 {
		settings["nodes"] = "1"
	}
	if len(limits) > 0 {
		settings["limits"] = join(limits)
	}
	if len(flags) > 0 {
		settings["target-flag"] = join(flags)
	}
	return settings
}

// join returns sorted name=value pairs as a line of CSV, which is how the command line reads them.
func join[T any](values map[string]T) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		pairs = append(pairs, fmt.Sprintf("%s=%v", name, values[name]))
	}
	var line strings.Builder
	_ = csv.NewWriter(&line).WriteAll([][]string{pairs}) // a Builder does not fail
	return strings.TrimSuffix(line.String(), "\n")
}

// Limits is the flag --limits: name=value pairs. A target must read it only at the launch, because the command line
// withdraws randomized limits if the fleet turns out to run a server that sunder did not build.
type Limits []string

// Declare declares the flag.
func Declare(flags *flag.FlagSet) *Limits {
	l := &Limits{}
	flags.Var(l, "limits", "internal limits of a server that sunder builds, such as sizes of batches and buffers, "+
		"as name=value `pairs`")
	return l
}

func (l *Limits) String() string { return strings.Join(*l, ",") }

// Set adds pairs. An empty text removes all.
func (l *Limits) Set(text string) error {
	if text == "" {
		*l = nil
		return nil
	}
	*l = append(*l, strings.Split(text, ",")...)
	return nil
}

// Check returns an error unless each version of a run has the limits.
func (l *Limits) Check(recipe func(version string) programs.Recipe, c target.Config) error {
	for _, version := range append([]string{c.Version}, c.OtherVersions...) {
		if err := recipe(version).CheckLimits(*l); err != nil {
			return fmt.Errorf("--limits: %w", err)
		}
	}
	return nil
}

// Value returns the value of a limit, or 0 if it is not set. l may be nil.
func (l *Limits) Value(name string) int64 {
	if l == nil {
		return 0
	}
	for _, pair := range *l {
		if text, ok := strings.CutPrefix(pair, name+"="); ok {
			n, _ := strconv.ParseInt(text, 10, 64) // Check reports a bad value
			return n
		}
	}
	return 0
}

// Env returns the environment that sets the limits. l may be nil.
func (l *Limits) Env() []string {
	if l == nil || len(*l) == 0 {
		return nil
	}
	return []string{programs.LimitsEnv + "=" + l.String()}
}
