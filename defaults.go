package sunder

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet/local"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/workloads"
)

// The defaults of tests.
const (
	DefaultNodes     = 5
	DefaultTimeLimit = 30 * time.Second
	DefaultOpTimeout = time.Second
	DefaultPatience  = 30 * time.Second // for launch and recovery
	DefaultNemesis   = "watch"
	DefaultProfile   = "swarm" // of the command line
	DefaultHold      = 2 * time.Second
	DefaultRest      = time.Second
	// DefaultOut is where run directories are made.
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

// TidesMinRate is how many calls a second must succeed of a load that is low at times.
const TidesMinRate = 20

// costly is a target of which a client costs much, such as a process of an interpreter.
type costly interface {
	// MostClients is how many there should be; 0 is as many as it takes.
	MostClients() int
}

// selfStarting is a workload whose companions are, on the local fleet, processes of the running program.
type selfStarting interface {
	// CheckProgram returns an error if the program would not serve them.
	CheckProgram(t *harness.Test) error
}

// NoFaults are the lanes of a test without faults. Lanes that are nil are the default ones.
func NoFaults() []harness.Lane { return []harness.Lane{} }

// WithDefaults sets what a test leaves out. It makes the run directory, if there is none yet.
func WithDefaults(t harness.Test) (harness.Test, error) { return Runner{}.withDefaults(t) }

func (r Runner) withDefaults(t harness.Test) (harness.Test, error) {
	if t.Target == nil {
		return t, errors.New("a test needs a target")
	}
	if err := harness.CheckSize(t.Nodes, t.Clients); err != nil {
		return t, err
	}
	set(&t.Nodes, DefaultNodes)
	if t.Clients == 0 { // as the command line has it: a load that changes, by more clients than any bug needs
		t.Clients = DefaultClients
		if c, ok := t.Target.(costly); ok && c.MostClients() > 0 {
			t.Clients = min(t.Clients, c.MostClients())
		}
		if t.Tide == nil && t.Rate == 0 {
			t.Tide, t.Roam, t.Canaries = workloads.Tides(t.Seed, t.Clients), true, true
			set(&t.MinRate, TidesMinRate)
		}
	}
	set(&t.TimeLimit, DefaultTimeLimit)
	set(&t.OpTimeout, DefaultOpTimeout)
	set(&t.LaunchTimeout, DefaultPatience)
	set(&t.RecoverTimeout, DefaultPatience)
	least := float64(checkers.DefaultMinRate)
	if all := t.AllWorkloads(); len(all) > 0 { // the first has most clients
		if p, ok := all[0].Workload.(harness.Paced); ok {
			least = p.LeastRate()
		}
	}
	if t.Rate > 0 {
		least = min(least, t.Rate/4)
	}
	set(&t.MinRate, least)
	families := nemesis.Default()
	if t.Deeds == nil {
		t.Deeds = families.Deeds()
	}
	var err error
	if len(t.AllWorkloads()) == 0 {
		o := workloads.DefaultRegister()
		o.Seed = t.Seed
		if !slices.Contains(harness.ClientsCan(t.Target), harness.CAS) {
			o.Mix = workloads.WithoutCAS()
		}
		if t.Workload, err = workloads.NewRegister(o); err != nil {
			return t, err
		}
		set(&t.About.Workload, "register")
	}
	if t.Lanes == nil && t.Schedule == nil {
		if t.Lanes, err = families.Parse(DefaultNemesis, DefaultHold, DefaultRest); err != nil {
			return t, err
		}
		set(&t.About.Nemesis, DefaultNemesis)
	}
	if err := r.describe(&t); err != nil {
		return t, err
	}
	planned := t // is validated before there is a directory
	if t.Fleet == nil {
		planned.Fleet = local.New("", 0) // holds no resources until a run plans it
	}
	if err := planned.Validate(); err != nil {
		return t, err
	}
	_, isLocal := planned.Fleet.(*local.Fleet)
	for _, named := range t.AllWorkloads() {
		if w, ok := named.Workload.(selfStarting); ok && isLocal {
			if err := w.CheckProgram(&t); err != nil {
				return t, err
			}
		}
	}
	if t.Dir == "" {
		if t.Dir, err = NewDir(DefaultOut, t); err != nil {
			return t, err
		}
		LinkLatest(t.Dir)
	} else if err := os.MkdirAll(t.Dir, 0o755); err != nil {
		return t, err
	}
	if t.Fleet == nil {
		data, err := filepath.Abs(filepath.Join(t.Dir, history.DataDir))
		if err != nil {
			return t, err
		}
		t.Fleet = local.New(data, 0)
		set(&t.About.Fleet, "local")
	}
	return t, nil
}

// describe says of a test what it does not say of itself.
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
	if t.Fleet != nil {
		set(&a.Fleet, nameOf(t.Fleet))
	}
	if a.Nemesis == "" {
		var lanes []string
		for _, l := range t.Lanes {
			lanes = append(lanes, l.Name)
		}
		a.Nemesis = strings.Join(lanes, "+")
		switch {
		case t.Schedule != nil:
			a.Nemesis = strings.TrimPrefix(a.Nemesis+"+schedule", "+")
		case len(lanes) == 0:
			a.Nemesis = "none"
		}
	}
	if a.Build == nil {
		a.Build = BuildInfo()
	}
	if a.Checkers == nil {
		for _, w := range t.AllWorkloads() {
			if _, ok := w.Workload.(harness.Judged); !ok {
				return fmt.Errorf("nobody knows how a run of %s is to be judged: let it be a harness.Judged, or name the "+
					"checkers in About.Checkers", nameOf(w.Workload))
			}
		}
		a.Checkers = r.checkersOf(t)
	}
	return nil
}

// checkersOf returns the checkers that a test asks for: those of its workload and of its target, as far as so many
// members give them anything to say, and those that judge every run.
func (r Runner) checkersOf(t *harness.Test) (names []string) {
	registry := r.registry()
	add := func(judged harness.Judged) {
		for _, name := range judged.Checkers() {
			if e, _, err := registry.Find(name); (err != nil || t.Nodes >= e.Members) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	for _, w := range t.AllWorkloads() {
		if judged, ok := w.Workload.(harness.Judged); ok {
			add(judged)
		}
	}
	if judged, ok := t.Target.(harness.Judged); ok {
		add(judged)
	}
	return slices.Concat(names, checkers.Always())
}

// named is a part of a test that has a name other than that of its type.
type named interface{ Name() string }

func nameOf(part any) string {
	if n, ok := part.(named); ok {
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

// NewDir makes the directory of a run in another one, which is made too: its name says when, what, and with which seed.
func NewDir(out string, t harness.Test) (string, error) {
	a := t.About
	began := a.Started.UTC().Format("20060102T150405.000")
	name := strings.Map(func(r rune) rune {
		if strings.ContainsRune(":@,+=/", r) {
			return '-'
		}
		return r
	}, fmt.Sprintf("%s-%s-%s-%s-%d", began, a.Target, a.Workload, a.Nemesis, t.Seed))
	return MakeDir(filepath.Join(out, name))
}

// LinkLatest lets "latest", beside the directory of a run, point to it. It is a convenience: where there are no links,
// there is none.
func LinkLatest(dir string) {
	out, name := filepath.Split(dir)
	// Another run may do the same at this moment; either link is as good.
	next := filepath.Join(out, "."+name)
	if os.Symlink(name, next) == nil && os.Rename(next, filepath.Join(out, "latest")) != nil {
		_ = os.Remove(next)
	}
}

// MakeDir makes the directory of a run by its path, or by one with a number after it: two runs may begin in the same
// millisecond, and each has one of its own.
func MakeDir(dir string) (string, error) {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", err
	}
	for n, name := 2, dir; ; n++ {
		if err := os.Mkdir(name, 0o755); !errors.Is(err, fs.ErrExist) {
			return name, err
		}
		name = fmt.Sprintf("%s-%d", dir, n)
	}
}

// BuildInfo says what runs on what.
func BuildInfo() map[string]string {
	info := map[string]string{
		"go":     runtime.Version(),
		"os":     runtime.GOOS + "/" + runtime.GOARCH,
		"sunder": "(devel)",
		"cpus":   fmt.Sprint(runtime.NumCPU()),
	}
	var u unix.Utsname
	if unix.Uname(&u) == nil {
		info["kernel"] = unix.ByteSliceToString(u.Release[:])
	}
	if b, ok := debug.ReadBuildInfo(); ok {
		maps.Copy(info, map[string]string{"sunder": b.Main.Version})
		for _, s := range b.Settings {
			if s.Key == "vcs.revision" {
				info["revision"] = s.Value
			}
		}
	}
	return info
}
