// Package nemesis defines sunder's faults and parses the specifications that select them. It is meant for users.
//
// A nemesis, as in Jepsen, is the part of a test that injects faults. Here it only chooses them: it is a pure function
// from seeded random numbers and a view of the cluster to a fault, so it can be tested without a cluster.
// [Families.Parse] turns a specification such as "partition:halves@leader" into fault streams for a test, and
// [Families.ParseSchedule] reads a fixed schedule.
//
// The exported names use these terms:
//
//   - A deed ([fault.Action]) is a fault action, such as killing nodes. A fault consists of one or more.
//   - A shape is a variant of a fault, such as "halves".
//   - An aim is a target selector, such as "leader" or "n1:n3".
//   - A lane ([fault.Stream]) is a fault stream. Streams run concurrently.
//   - A director ([fault.Director]) is a scheduler that also decides when faults start and heal.
//
// To add a fault, define a [Family] in a file of its own and list it in [Default], or add it to the map that Default
// returns. Package deedtest tests its actions.
package nemesis

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// A Family is one kind of fault, such as "partition", with its variants.
type Family struct {
	About string
	// Variants are written after ':', and target Selectors after '@'. Each is nil if there is no choice.
	Variants, Selectors []string
	// Detail validates an argument that follows the variant after a second ':', such as the name of a failpoint. It is
	// nil if the family takes none. New receives "variant:argument" as its shape.
	Detail func(text string) error
	// Weight is how often the random scheduler chooses the family, relative to others. 0 means 1.
	Weight int
	// Rare marks a family with little impact, which the random scheduler chooses only occasionally.
	Rare bool
	// Unsafe marks faults that are expected to break the guarantees of correct systems. They are injected only if the
	// family is named explicitly.
	Unsafe bool
	// Explicit keeps the random scheduler from choosing the family, although correct systems survive it.
	Explicit bool
	// Deeds are the kinds of fault actions that the faults consist of.
	Deeds fault.ActionKinds
	// New returns a nemesis for a variant and a target selector. If either is empty, it is chosen at random for each
	// fault.
	New func(variant, selector string) fault.Nemesis

	hints  scheduler.Hints
	amount amount
	// timed, if set, replaces New in a sentence, whose author says how long the fault lasts.
	timed chooser
}

// Needs returns the capabilities that the family requires of the fleet and the target, sorted and without duplicates.
func (f Family) Needs() []capability.Name {
	return capability.Missing(fault.Stream{Deeds: f.Deeds}.Needs(), nil)
}

// Asks returns the capabilities that the family requires of the target.
func (f Family) Asks() (needs []capability.Name) {
	for _, d := range f.Deeds {
		needs = append(needs, d.Asks...)
	}
	return needs
}

// Families is a catalogue of fault families, by name.
type Families map[string]Family

// Default returns a new map of the built-in families.
func Default() Families {
	return Families{
		"partition":       partition,
		"hold":            holdLinks,
		"hold-connection": holdConnection,
		"reset":           reset,
		"refuse":          refuse,
		"backlog":         backlog,
		"freeze":          newFreeze(trap.Guide{}),
		"large-entry":     largeEntry,
		"large-state":     largeState,
		"kill":            kill,
		"restart":         restart,
		"pause":           pause,
		"power":           power,
		"lost-names":      lostNames,
		"slow-disk":       slowDisk,
		"disk-error":      diskError,
		"clock":           clockSkew,
		"failpoint":       failpoints,
		"failpoint-power": failpointPower,
		"unplug":          unplug,
		"loss":            loss,
		"delay":           delay,
		"rate":            rate,
		"flaky":           flaky,
		"reorder":         reorder,
		"duplicate":       duplicate,
		"corrupt":         corrupt,
		"clients":         cutClients,
		"idle":            idle,
		"amnesia":         amnesia,
		"bitrot":          bitrot,
		"move-leader":     moveLeader,
		"compact":         compact,
		"defragment":      defragment,
		"snapshot":        snapshot,
		"quota":           quota,
		"remove":          remove,
		"replace":         replace,
		"upgrade":         upgrade,
		"version":         otherVersion,
	}
}

// Names returns the names of all families, sorted.
func (all Families) Names() []string { return slices.Sorted(maps.Keys(all)) }

// Deeds returns the kinds of fault actions of all families.
func (all Families) Deeds() fault.ActionKinds {
	kinds := fault.ActionKinds{}
	for _, f := range all {
		maps.Copy(kinds, f.Deeds)
	}
	return kinds
}

// noneWord is the specification of a run without faults.
const noneWord = "none"

// Lists returns the abbreviations for lists of nemeses, with their expansions.
func Lists() map[string]string {
	return map[string]string{"mix": "partition,kill,pause", "deep": "power,disk-error,slow-disk:slow,clock"}
}

// Parse parses a value of --nemesis into fault streams:
//
//	spec    = "none" | stream { "+" stream }
//	stream  = "swarm" | "random-faults" | "search" | "failover" [ ":" rounds ]
//	        | nemesis { "," nemesis } [ "=" hold "/" rest [ "/" trigger ] ]
//	nemesis = family [ ":" variant ] [ "@" selector ]
//
// Streams run concurrently, and each picks one of its nemeses at random for every fault. A selector may list nodes, as
// in "n1:n3", or name links, as in "from-leader-to-follower". Some families take an amount as their variant, as in
// "delay:2s". The keys of [Lists] abbreviate lists of nemeses. The arguments hold and rest are the default mean
// duration of a fault and of the pause after it. The [Directors] choose their own faults and timing.
func (all Families) Parse(spec string, hold, rest time.Duration) ([]fault.Stream, error) {
	var streams []fault.Stream
	for text := range strings.SplitSeq(history.CurrentNemesis(spec), "+") {
		name, rhythm, own := strings.Cut(text, "=")
		if name == "" || name == noneWord {
			continue
		}
		if _, taken := all[failoverSpec]; !taken && strings.HasPrefix(name+":", failoverSpec+":") {
			stream, err := all.failoverStream(text)
			if err != nil {
				return nil, fmt.Errorf("nemesis %q: %w", spec, err)
			}
			streams = append(streams, stream)
			continue
		}
		direct, err := all.director(name)
		if err != nil {
			return nil, fmt.Errorf("nemesis %q: %w", spec, err)
		}
		if direct != nil {
			if own {
				return nil, fmt.Errorf("nemesis %q: %s chooses its own timing", spec, name)
			}
			failovers := name == watchSpec && all["partition"].New != nil && all["kill"].New != nil
			streams = append(streams, fault.Stream{Name: name, Direct: direct, Deeds: all.Deeds(), Failovers: failovers})
			continue
		}
		stream, err := all.parseStream(name)
		if err != nil {
			return nil, fmt.Errorf("nemesis %q: %w", spec, err)
		}
		stream.Hold, stream.Rest = hold, rest
		if own {
			if stream.Hold, stream.Rest, stream.When, err = parseRhythm(rhythm); err != nil {
				return nil, fmt.Errorf("nemesis %q: %w", spec, err)
			}
		}
		streams = append(streams, stream)
	}
	if len(streams) == 0 && spec != noneWord {
		return nil, errors.New(`no nemesis is named; use "none" for a run without faults`)
	}
	return streams, nil
}

// The names of the schedulers.
const (
	swarmSpec  = "swarm"
	watchSpec  = "random-faults"
	searchSpec = "search"
)

// SearchTurns is the number of turns in which the scheduler "search" goes through its overlaps and kinds of scenarios.
// The turn of a run is the remainder of its seed, divided by this number.
const SearchTurns = scheduler.Turns

// Directors returns the names and descriptions of the schedulers, which choose their own faults and timing.
func Directors() map[string]string {
	return map[string]string{
		failoverSpec: "stops the leader in six ways, three times each, until it is replaced; failover:N makes N rounds",
		swarmSpec:    "every few seconds, randomizes the kinds of faults, their number, duration and nodes",
		watchSpec:    "the default: swarm, and scenarios timed to elections and writes",
		searchSpec:   "like random-faults, but many runs hold a server in one operation while they cause another",
	}
}

// director returns the constructor of the scheduler that spec names, or nil if it names none.
func (all Families) director(spec string) (func() fault.Director, error) {
	switch spec {
	case swarmSpec:
		return func() fault.Director { return scheduler.Swarm(all.catalogue()) }, nil
	case watchSpec:
		return func() fault.Director { return scheduler.RandomFaults(all.catalogue()) }, nil
	case searchSpec:
		if _, taken := all[searchSpec]; !taken { // a user's family may be older than the scheduler
			return func() fault.Director { return scheduler.Search(all.catalogue()) }, nil
		}
	}
	if name, variant, _ := strings.Cut(spec, ":"); name == watchSpec || name == swarmSpec {
		return nil, fmt.Errorf("%s has no variant %q", name, variant)
	}
	return nil, nil
}

// catalogue returns the families that a scheduler may choose from.
func (all Families) catalogue() scheduler.Catalogue {
	c := scheduler.Catalogue{
		Families: map[string]scheduler.Family{}, Explicit: map[string]scheduler.Family{}, Actions: all.Deeds(),
	}
	for name, f := range all {
		family := scheduler.Family{
			Weight: f.Weight, Rare: f.Rare, Selectors: f.Selectors, Needs: f.Needs(), New: f.New, Hints: f.hints,
		}
		switch {
		case f.Unsafe:
		case f.Explicit:
			c.Explicit[name] = family
		default:
			c.Families[name] = family
		}
	}
	return c
}

// parseStream parses a comma-separated list of nemeses into one fault stream.
func (all Families) parseStream(list string) (fault.Stream, error) {
	stream := fault.Stream{Name: list, Deeds: fault.ActionKinds{}}
	var turns mix
	var specs []string
	for item := range strings.SplitSeq(list, ",") {
		if long, ok := Lists()[item]; ok {
			item = long
		}
		specs = append(specs, strings.Split(item, ",")...)
	}
	for _, item := range specs {
		n, family, err := all.parseOne(item)
		if err != nil {
			return stream, err
		}
		turns = append(turns, n)
		_, sel, _ := strings.Cut(item, "@")
		if selector.Mentions(sel, selector.Leader) || selector.Mentions(sel, selector.Follower) {
			stream.Aiming = append(stream.Aiming, capability.Leader)
		}
		stream.Aiming = append(stream.Aiming, family.Asks()...)
		maps.Copy(stream.Deeds, family.Deeds)
	}
	stream.Nemesis = turns
	return stream, nil
}

func parseRhythm(text string) (hold, rest time.Duration, when *fault.Trigger, err error) {
	if strings.Contains(text, ",") {
		return 0, 0, nil, errors.New("a stream has one timing, at its end; write a,b=1s/1s to alternate two faults, or " +
			"a=1s/1s+b=2s/1s to overlap them")
	}
	parts := strings.SplitN(text, "/", 3)
	if len(parts) > 1 {
		hold, err = time.ParseDuration(parts[0])
	}
	if len(parts) > 1 && err == nil {
		rest, err = time.ParseDuration(parts[1])
	}
	if len(parts) < 2 || err != nil {
		return 0, 0, nil, fmt.Errorf("timing %q is not of the form hold/rest or hold/rest/trigger, such as 2s/500ms or "+
			"1s/0s/leader-elected", text)
	}
	if len(parts) == 3 {
		t, err := fault.ParseTrigger(parts[2])
		return hold, rest, &t, err
	}
	return hold, rest, nil, nil
}

// parseOne parses "family:variant:argument@selector".
func (all Families) parseOne(text string) (n fault.Nemesis, family Family, err error) {
	rest, sel, selected := strings.Cut(text, "@")
	name, whole, shaped := strings.Cut(rest, ":")
	variant, detail, detailed := strings.Cut(whole, ":")
	family, ok := all[name]
	switch {
	case name == swarmSpec || name == watchSpec,
		!ok && (name == failoverSpec || name == searchSpec):
		return nil, family, fmt.Errorf(`%s is a scheduler: it takes no target selector, and only "+" combines it`, name)
	case !ok:
		return nil, family, fmt.Errorf("unknown nemesis %q; choose from %s", name, strings.Join(all.Names(), ", "))
	case shaped && !slices.Contains(family.Variants, variant):
		if family.amount.parse == nil {
			return nil, family, choice(name, "variant", variant, family.Variants)
		}
		if family, err = family.withAmount(name, whole); err != nil {
			return nil, family, err
		}
	case detailed && family.Detail == nil:
		return nil, family, choice(name, "variant", whole, family.Variants)
	case detailed:
		if err := family.Detail(detail); err != nil {
			return nil, family, fmt.Errorf("%s:%s: %w", name, variant, err)
		}
	}
	if !selected {
		return family.New(whole, ""), family, nil
	}
	n, err = family.selecting(name, whole, sel)
	return n, family, err
}

// selecting returns the nemesis of a family for a target selector that the user has written.
func (f Family) selecting(name, variant, sel string) (fault.Nemesis, error) {
	role, inRole, byRole := strings.Cut(sel, ".")
	known := slices.Contains(f.Selectors, sel) || f.Selectors != nil && selector.Named(sel) != nil
	switch {
	case !byRole && !known && selector.IsPath(sel):
		return onPath(name, f, variant, sel)
	case byRole && !slices.Contains(selector.InRole, inRole):
		return nil, choice("the role "+role, "target selector", inRole, selector.InRole)
	case !byRole && !known && f.onLinks():
		return nil, fmt.Errorf("%w, a list of nodes, or links such as between-n1-and-n2 or from-leader-to-follower",
			choice(name, "target selector", sel, f.Selectors))
	case !byRole && !known:
		return nil, choice(name, "target selector", sel, f.Selectors)
	case !slices.Contains(f.Selectors, selector.Holder) && (byRole || selector.NamesCompanion(sel)):
		return nil, fmt.Errorf("%s applies only to members of the cluster, but %s names a client or a role", name, sel)
	case byRole:
		return atRole(f, variant, role, inRole), nil
	}
	return f.New(variant, sel), nil
}

// atRole returns a nemesis that selects among the nodes of a role.
func atRole(family Family, variant, role, sel string) fault.Nemesis {
	return nemesisFunc(func(r *rand.Rand, v fault.View) *fault.Fault {
		nodes := selector.OfRole(r, v, role, sel)
		if nodes == "" {
			return nil
		}
		f := family.New(variant, nodes).Next(r, v)
		if f != nil {
			f.Selector = role + "." + sel
		}
		return f
	})
}

func choice(family, what, got string, known []string) error {
	if len(known) == 0 {
		return fmt.Errorf("%s has no %s to choose", family, what)
	}
	return fmt.Errorf("%s has no %s %q; choose from %s", family, what, got, strings.Join(known, ", "))
}

// mix picks one of several nemeses at random for each fault.
type mix []fault.Nemesis

func (m mix) Next(r *rand.Rand, v fault.View) *fault.Fault {
	return m[r.IntN(len(m))].Next(r, v)
}

// nemesisFunc adapts a function to [fault.Nemesis].
type nemesisFunc func(r *rand.Rand, v fault.View) *fault.Fault

func (f nemesisFunc) Next(r *rand.Rand, v fault.View) *fault.Fault { return f(r, v) }
