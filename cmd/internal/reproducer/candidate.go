package reproducer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/nemesis"
)

// A candidate is a possible reproducer, without its time limit. If its round has no steps, its flags choose the faults.
type candidate struct {
	flags Flags
	round round
}

// faultFlags choose the faults of a run without steps.
var faultFlags = runflag.With(runflag.Faults)

// reproducer returns the candidate as a reproducer of the finding of base. The limit is raised to that of one round.
func (c candidate) reproducer(base Reproducer, limit time.Duration) Reproducer {
	limit = max(limit, c.round.shortestLoad(1))
	flags := c.flags.with("time-limit", (limit + time.Second - 1).Truncate(time.Second).String())
	base.Schedule = nil
	if len(c.round.steps) > 0 {
		flags = flags.without(faultFlags...)
		base.Schedule = c.round.written(flags["target"])
	}
	return base.With(flags)
}

// key is the same for candidates that make the same runs.
func (c candidate) key() string {
	steps, every := c.round.schedule()
	return fmt.Sprint(c.flags.Args(), string(encode(steps)), every)
}

func (c candidate) String() string {
	var names []string
	for _, s := range c.round.steps {
		names = append(names, s.Name())
	}
	faults := "the nemesis " + c.flags["nemesis"]
	if !c.isRandom() {
		faults = "no faults"
	}
	if _, every := c.round.schedule(); len(names) > 0 {
		faults = fmt.Sprintf("%s every %s (%.100s)", prose.Count(len(names), "step"), every, strings.Join(names, ", "))
	}
	return fmt.Sprintf("%s, %s nodes, %s", faults, cmp.Or(c.flags["nodes"], "the default"), c.workloads())
}

func (c candidate) workloads() string { return cmp.Or(c.flags["workload"], "register") }

// isRandom reports whether a nemesis chooses its faults.
func (c candidate) isRandom() bool { return len(c.round.steps) == 0 && c.flags["nemesis"] != "none" }

// firstLoad returns the time limit of its first try: a few rounds, or a little more than the run needed.
func (c candidate) firstLoad(run *Run) time.Duration {
	if c.isRandom() {
		return run.elapsed + leastLoad
	}
	return max(leastLoad, min(c.round.shortestLoad(4), soon), c.round.shortestLoad(2))
}

func (c candidate) withRound(r round) candidate { return candidate{c.flags, r} }

func (c candidate) withoutFaults() candidate {
	return candidate{flags: c.flags.without(faultFlags...).with("nemesis", "none")}
}

// denser returns the candidate with a steady load of more clients on fewer keys, so that more calls meet in a race.
func (c candidate) denser() candidate {
	const mostClients, fewKeys = 48, 3
	c.flags = c.flags.without("load")
	if clients, err := strconv.Atoi(c.flags["clients"]); err == nil && clients < mostClients {
		c.flags["clients"] = strconv.Itoa(min(3*clients, mostClients))
	}
	if keys, err := strconv.Atoi(c.flags["keys"]); err == nil && keys > fewKeys {
		c.flags["keys"] = strconv.Itoa(fewKeys)
	}
	return c
}

// variants returns candidates that may show the bug more often than this one.
func (c candidate) variants() []candidate {
	other := c.round
	other.timed = !other.timed
	faster, slower := c.round.stretch(0.5), c.round.stretch(1.5)
	return []candidate{c.withRound(faster), c.denser(), c.withRound(other), c.withRound(slower)}
}

// A reduction is a candidate that lacks a part of another one.
type reduction struct {
	candidate
	// id identifies the part while other parts go. part names it, unless it consists of several.
	id, part string
}

// fewerSteps returns the candidate without its faults, without each half of its steps, and without each step.
func (c candidate) fewerSteps() (all []reduction) {
	steps := c.round.steps
	if len(steps) == 0 {
		return c.fewerFamilies()
	}
	without := func(from, to int) reduction {
		r := c.withRound(c.round.keep(func(i int, _ step) bool { return i < from || i >= to }))
		if len(r.round.steps) == 0 {
			r = c.withoutFaults()
		}
		return reduction{candidate: r, id: fmt.Sprint(steps[from].id, steps[from].Fault.Nodes, to-from)}
	}

	for size := len(steps) / 2; size > 1; size /= 2 {
		for from := 0; from < len(steps); from += size {
			all = append(all, without(from, min(from+size, len(steps))))
		}
	}
	for _, reported := range []bool{false, true} {
		for i, s := range steps {
			if s.inStory == reported {
				r := without(i, i+1)
				r.part = fmt.Sprintf("step %d (%s)", i+1, s.Name())
				all = append(all, r)
			}
		}
	}
	return all
}

// fewerFamilies is [candidate.fewerSteps] for random faults.
func (c candidate) fewerFamilies() (all []reduction) {
	if !c.isRandom() {
		return nil
	}
	expression := c.flags["nemesis"]
	all = []reduction{{candidate: c.withoutFaults(), id: "faults", part: "the faults"}}
	expression = cmp.Or(nemesis.Lists()[expression], expression)
	joint := "+"
	if !strings.Contains(expression, joint) {
		joint = ","
	}
	for _, fewer := range eachWithout(strings.Split(expression, joint)) {
		smaller := candidate{flags: c.flags.with("nemesis", strings.Join(fewer.rest, joint))}
		all = append(all, reduction{smaller, fewer.removed, "the fault " + fewer.removed})
	}
	return all
}

type removal struct {
	removed string
	rest    []string
}

// eachWithout returns a list without each of its items, if it has several.
func eachWithout(items []string) (all []removal) {
	for i, item := range items {
		if len(items) > 1 {
			all = append(all, removal{item, slices.Concat(items[:i], items[i+1:])})
		}
	}
	return all
}

// fewestNodes is the smallest cluster that survives the loss of a node.
const fewestNodes = 3

// fewerNodes returns the candidate for the smallest cluster. The leaders and the nodes that are hit first remain.
func (c candidate) fewerNodes() []reduction {
	size, err := strconv.Atoi(c.flags["nodes"])
	if err != nil || size <= fewestNodes {
		return nil
	}
	c.flags = c.flags.with("nodes", strconv.Itoa(fewestNodes))
	if len(c.round.steps) > 0 {
		c.round = c.round.within(fewestNodes)
	}
	return []reduction{{c, "nodes", fmt.Sprintf("more than %d nodes", fewestNodes)}}
}

// within returns the round for the first few nodes. It gives their names to those that matter most, and drops the rest.
func (r round) within(size int) round {
	var ranked []string
	for _, s := range r.steps {
		ranked = append(ranked, s.Leader)
	}
	for _, s := range r.steps {
		ranked = append(ranked, s.Fault.Nodes...)
	}
	renamed := map[string]bool{}
	var pairs []string
	for _, name := range append(ranked, r.nodes...) {
		if slices.Contains(r.nodes, name) && !renamed[name] {
			pairs = append(pairs, strconv.Quote(name), strconv.Quote(r.nodes[len(renamed)]))
			renamed[name] = true
		}
	}

	rename := strings.NewReplacer(pairs...)
	dropped := func(name string) bool { return slices.Contains(r.nodes[size:], name) }
	droppedLink := func(l node.Link) bool { return dropped(l.From) || dropped(l.To) }
	smaller := r.keep(func(int, step) bool { return false })
	smaller.nodes = r.nodes[:size]
	for _, s := range r.steps {
		var f fault.Scheduled
		_ = json.Unmarshal([]byte(rename.Replace(string(encode(s.Scheduled)))), &f) // it was just encoded
		f.Fault.Nodes = slices.DeleteFunc(f.Fault.Nodes, dropped)
		for i, a := range f.Fault.Deeds {
			f.Fault.Deeds[i].Nodes = slices.DeleteFunc(a.Nodes, dropped)
			f.Fault.Deeds[i].Links = slices.DeleteFunc(a.Links, droppedLink)
		}
		s.Scheduled = f
		smaller.steps = append(smaller.steps, s)
	}
	return smaller
}

// essential are the flags that say what is tested and what counts as a violation. Without one, the same symptom might
// have another cause.
var essential = runflag.With(runflag.Program | runflag.Load | runflag.Faults | runflag.Essential)

// fewerSettings returns the candidate without all its unusual settings, and without each one. The given ones stay.
func (c candidate) fewerSettings(given []string) (all []reduction) {
	plain := c
	for _, flag := range slices.Sorted(maps.Keys(c.flags.without(essential...).without(given...))) {
		plain = plain.withSetting(flag, nil)
		parts := c.flags.parts(flag)
		for i, part := range parts {
			name := "--" + flag
			if runflag.Has(flag, runflag.Pairs) {
				pair, _, _ := strings.Cut(part, "=") // its value may be secret
				name += " " + pair
			}
			all = append(all, reduction{c.withSetting(flag, slices.Concat(parts[:i], parts[i+1:])), name, name})
		}
	}
	if len(all) > 1 {
		all = slices.Insert(all, 0, reduction{candidate: plain, id: "settings"})
	}
	return all
}

func (c candidate) withSetting(flag string, parts []string) candidate {
	if speed, err := strconv.ParseFloat(c.flags[flag], 64); flag == "speed" && err == nil {
		c.round = c.round.stretch(speed) // the steps must last as long on the servers' clocks
	}
	c.flags = c.flags.withParts(flag, parts)
	return c
}
