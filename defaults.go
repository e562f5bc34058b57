package sunder

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/fleet/local"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/workloads"
)

// Defaults of a test, shared by [Run] and the command line.
const (
	DefaultNodes     = 5
	DefaultTimeLimit = 30 * time.Second
	DefaultOpTimeout = time.Second
	DefaultPatience  = 30 * time.Second // timeout of launch and of recovery
	DefaultNemesis   = "random-faults"
	DefaultProfile   = "swarm" // used only by the command line
	DefaultHold      = 2 * time.Second
	DefaultRest      = time.Second
	// DefaultOut is the parent of the run directories.
	DefaultOut = "runs"
)

// The default number of clients. [Run] uses DefaultClients. On the command line it depends on the profile: swarm
// chooses it at random from a range, and fixed uses FixedClientsPerNode for each node and workload.
const (
	DefaultClients      = 30
	SwarmMinClients     = 20
	SwarmMaxClients     = 80
	FixedClientsPerNode = 2
)

// variableLoadMinRate is the minimum number of successful calls per second under a variable load
// ([workloads.RandomLoad]).
const variableLoadMinRate = 20

// NoFaults returns a value for a test's Lanes (its fault streams) that injects no faults. Nil would select the default
// faults.
func NoFaults() []fault.Stream { return []fault.Stream{} }

// WithDefaults fills in the fields that a test leaves unset, validates it, and creates its run directory. If the test
// has no fleet, it also builds the program of a [target.Builder].
func WithDefaults(t harness.Test) (harness.Test, error) {
	return Runner{}.withDefaults(context.Background(), t)
}

func (r Runner) withDefaults(ctx context.Context, t harness.Test) (harness.Test, error) {
	if t.Target == nil {
		return t, errors.New("a test needs a target")
	}

	chooseSeed(&t)

	// Each step depends on the settings of those before it.
	steps := []func(*harness.Test) error{
		setSizeAndLoad, setWorkload, setFaults, applyPromise, r.describe,
		func(t *harness.Test) error { return setFleetAndDir(ctx, t) },
	}
	for _, step := range steps {
		if err := step(&t); err != nil {
			return t, err
		}
	}
	return t, nil
}

// chooseSeed replaces the seed 0 with a random one, unless a command that repeats the test has already fixed it.
func chooseSeed(t *harness.Test) {
	if t.About.Command == "" {
		set(&t.Seed, 1+uint64(rand.Uint32()))
	}
}

// setSizeAndLoad sets the numbers of nodes and clients, the load, and the timeouts. The target's defaults come first.
func setSizeAndLoad(t *harness.Test) error {
	if p, ok := t.Target.(target.DefaultsProvider); ok {
		own := p.Defaults()
		set(&t.Nodes, own.Nodes)
		set(&t.LaunchTimeout, own.LaunchTimeout)
		set(&t.RecoverTimeout, own.RecoverTimeout)
	}
	if err := harness.CheckSize(t.Nodes, t.Clients); err != nil {
		return err
	}
	set(&t.Nodes, DefaultNodes)

	variableLoad := t.Clients == 0 && t.Load == nil && t.Rate == 0 // as in the command line's default profile
	if t.Clients == 0 {
		t.Clients = DefaultClients
		if c, ok := t.Target.(target.ClientLimiter); ok && c.MostClients() > 0 {
			t.Clients = min(t.Clients, c.MostClients())
		}
	}
	if variableLoad {
		t.Load = workloads.RandomLoad(t.Seed, t.Clients)
		t.Roam = true
		t.Canaries = true
	}

	set(&t.TimeLimit, DefaultTimeLimit)
	set(&t.OpTimeout, DefaultOpTimeout)
	set(&t.LaunchTimeout, DefaultPatience)
	set(&t.RecoverTimeout, DefaultPatience)
	set(&t.MinRate, MinRate(t, variableLoad))
	return nil
}

// setWorkload gives a test without a workload the workload register.
func setWorkload(t *harness.Test) (err error) {
	if len(t.AllWorkloads()) > 0 {
		return nil
	}
	o := workloads.DefaultRegister()
	o.Seed = t.Seed
	if !slices.Contains(target.Capabilities(t.Target), capability.CAS) {
		o.Mix = workloads.WithoutCAS()
	}
	set(&t.About.Workload, "register")
	t.Workload, err = workloads.NewRegister(o)
	return err
}

// setFaults gives a test without fault streams or a schedule the default nemesis.
func setFaults(t *harness.Test) (err error) {
	families := nemesis.Default()
	if t.Deeds == nil {
		t.Deeds = families.Deeds()
	}
	if t.Lanes == nil && t.Schedule == nil {
		if t.Lanes, err = families.Parse(DefaultNemesis, DefaultHold, DefaultRest); err != nil {
			return err
		}
		set(&t.About.Nemesis, DefaultNemesis)
	}
	prepareLongFaults(t)
	return nil
}

// setFleetAndDir validates a test, and only then creates its directory. A test without a fleet gets the local one.
func setFleetAndDir(ctx context.Context, t *harness.Test) (err error) {
	var offered []capability.Name
	if b, ok := t.Target.(target.Builder); ok && t.Fleet == nil {
		if offered, err = b.Build(ctx, os.Stderr); err != nil {
			return err
		}
	}
	if err := validate(t, offered); err != nil {
		return err
	}

	if t.Dir == "" {
		if t.Dir, err = NewDir(DefaultOut, *t); err != nil {
			return err
		}
		LinkLatest(t.Dir)
	} else if err := os.MkdirAll(t.Dir, 0o755); err != nil {
		return err
	}

	if t.Fleet == nil {
		data, err := filepath.Abs(filepath.Join(t.Dir, history.DataDir))
		if err != nil {
			return err
		}
		t.Fleet = localFleet(data, offered)
		set(&t.About.Fleet, "local")
	}
	return nil
}

// validate checks a test on its fleet or, if it has none, on a local one that offers some further capabilities.
func validate(t *harness.Test, offered []capability.Name) error {
	planned := *t
	if t.Fleet == nil {
		planned.Fleet = localFleet("", offered) // holds no resources until a run plans it
	}
	if err := planned.Validate(); err != nil {
		return err
	}

	_, isLocal := planned.Fleet.(*local.Fleet)
	for _, named := range t.AllWorkloads() {
		if w, ok := named.Workload.(harness.ProgramChecker); ok && isLocal {
			if err := w.CheckProgram(t); err != nil {
				return err
			}
		}
	}
	return nil
}

func localFleet(dir string, offered []capability.Name) *local.Fleet {
	f := local.New(dir, 0)
	f.Offer(offered...)
	return f
}

// MinRate returns the default of a test's MinRate. variableLoad says that its load is [workloads.RandomLoad].
func MinRate(t *harness.Test, variableLoad bool) float64 {
	least := float64(liveness.DefaultMinRate)
	if variableLoad {
		least = variableLoadMinRate
	}
	if all := t.AllWorkloads(); len(all) > 0 { // the first workload has the most clients
		if p, ok := all[0].Workload.(workload.MinRateReporter); ok {
			least = p.LeastRate()
		}
	}
	if t.Load != nil && target.Adapts(t.Target) {
		least = min(least, adaptiveMinRate)
	}
	if t.Rate > 0 {
		least = min(least, t.Rate/4)
	}
	return least
}

// describe fills in the unset fields of the test's description.
func (r Runner) describe(t *harness.Test) error {
	a := &t.About
	if a.Started.IsZero() {
		a.Started = time.Now()
	}
	set(&a.Target, nameOf(t.Target))
	var names []string
	for _, w := range t.Workloads {
		names = append(names, w.Name)
	}
	set(&a.Workload, cmp.Or(strings.Join(names, ","), nameOf(t.Workload)))
	a.OmittedWorkloads = omittedWorkloads(t)
	if t.Fleet != nil {
		set(&a.Fleet, nameOf(t.Fleet))
	}
	if a.Nemesis == "" {
		var streams []string
		for _, l := range t.Lanes {
			streams = append(streams, l.Name)
		}
		a.Nemesis = strings.Join(streams, "+")
		switch {
		case t.Schedule != nil:
			a.Nemesis = strings.TrimPrefix(a.Nemesis+"+schedule", "+")
		case len(streams) == 0:
			a.Nemesis = "none"
		}
	}
	if a.Build == nil {
		a.Build = BuildInfo()
	}
	if a.Checkers == nil {
		for _, w := range t.AllWorkloads() {
			if _, ok := w.Workload.(target.CheckerSelector); !ok {
				return fmt.Errorf("workload %s has no checkers: implement target.CheckerSelector, or name the "+
					"checkers in About.Checkers", nameOf(w.Workload))
			}
		}
		a.Checkers = r.checkersOf(t)
	}
	return nil
}

// omittedWorkloads names the built-in workloads that a test's target supports, but that the test does not have.
func omittedWorkloads(t *harness.Test) (names []string) {
	used, all := strings.Split(t.About.Workload, ","), workloads.Default()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		w, err := all[name].New(flag.NewFlagSet(name, flag.ContinueOnError))(t.Seed)
		if err != nil || slices.Contains(used, name) {
			continue
		}
		missing := capability.Missing(w.Needs(), target.Capabilities(t.Target))
		fallback, hasFallback := w.(workload.FallbackProvider)
		if len(missing) == 0 || hasFallback && fallback.OptionsWithout(missing) != nil {
			names = append(names, name)
		}
	}
	return names
}

// CheckersFor returns the names of the checkers that would judge a test with its nodes and workloads set. If the test
// has no fleet yet, they include those that only some fleets support.
func (r Runner) CheckersFor(t harness.Test) ([]string, error) {
	if err := applyPromise(&t); err != nil {
		return nil, err
	}
	err := r.describe(&t)
	return t.About.Checkers, err
}

// checkersOf returns the checkers of a test's workloads and target, except those that need a larger cluster, and the
// checkers that apply to every run.
func (r Runner) checkersOf(t *harness.Test) (names []string) {
	registry := r.registry()
	add := func(judged target.CheckerSelector) {
		for _, name := range judged.Checkers() {
			if e, _, err := registry.Find(name); (err != nil || t.Nodes >= e.Members) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	for _, w := range t.AllWorkloads() {
		if judged, ok := w.Workload.(target.CheckerSelector); ok {
			add(judged)
		}
	}
	if judged, ok := t.Target.(target.CheckerSelector); ok {
		add(judged)
	}
	_, stores := t.Target.(target.StorageReader)
	if _, readable := t.Fleet.(node.LocalDisks); stores && (readable || t.Fleet == nil) { // nil is the local fleet
		names = append(names, "stored")
	}
	if t.Upgrades() {
		names = append(names, "upgrade")
	}
	if t.Restore {
		names = append(names, "restore")
	}
	return slices.Concat(names, checkers.Always())
}

func nameOf(part any) string {
	if n, ok := part.(target.Namer); ok {
		return n.Name()
	}
	return strings.TrimPrefix(fmt.Sprintf("%T", part), "*")
}

func set[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}
