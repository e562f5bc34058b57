package searchbench

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/cli"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/search"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/fleet/netns"
	"github.com/sunder-dev/sunder/harness/history"
)

var (
	design = flag.String("search.design", "", "name of the version of the search, under which testdata has its parts")
	budget = flag.Duration("search.time", 0, "length of a new part (default none)")
	seed   = flag.Uint64("search.seed", 0, "seed of the new part (default random)")
)

// The test binary is also the sunder command, with the benchmark's bugs, when its first argument is a subcommand.
func TestMain(m *testing.M) {
	netns.Arrive()
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		cli.Main(catalogue())
		return
	}
	m.Run()
}

func BenchmarkSearch(b *testing.B) {
	if *design == "" {
		b.Skip("it needs -search.design")
	}
	for _, server := range []string{"etcd", "consul"} {
		for _, set := range []string{hard, ordinary} {
			b.Run(server+"/"+set, func(b *testing.B) {
				measure(b, series{filepath.Join("testdata", *design), server, set})
			})
		}
	}
}

// measure adds a part to a series if one is asked for, and reports the figures of all parts.
func measure(b *testing.B, s series) {
	if *budget > 0 {
		addPart(b, s, cmp.Or(*seed, uint64(rand.Uint32())))
	}
	runs, err := s.read()
	require.NoError(b, err)
	if len(runs) == 0 {
		b.Skipf("%s has no parts; add one with -search.time", s.dir)
	}

	all := talliesOf(runs...)
	for b.Loop() { // which keeps the benchmark from being called again
		for _, length := range lengths {
			b.ReportMetric(all.expected(length), fmt.Sprintf("bugs/%.0fmin", length.Minutes()))
		}
	}
	b.ReportMetric(0, "ns/op")
	report(os.Stdout, bugsOf(s.server, s.set), runs)
}

// addPart makes one search, and stores each run as it ends. The search makes no reproducers, because one with a single
// bug would make none before it had found that bug.
func addPart(b *testing.B, s series, seed uint64) {
	runs, err := s.read()
	require.NoError(b, err)
	searcher := newSearch(b, s.server)
	part, err := s.createPart(seed)
	require.NoError(b, err)
	defer part.Close()

	bugs := bugsOf(s.server, s.set)
	random := rand.New(rand.NewPCG(seed, 1))
	searcher.System = planter{group: func() []string { return nextGroup(random, bugs, talliesOf(runs...)) }}
	searcher.Out = filepath.Join("../../../runs/searchbench", *design, fmt.Sprint(s.server, "-", s.set, "-", seed))
	searcher.Seed = seed
	searcher.Budget = *budget
	searcher.NoShrink = true

	var counted time.Duration
	searcher.Ended = func(ended search.Run) {
		began := time.Now()
		r := run{Status: ended.End.Status, Elapsed: seconds(ended.Elapsed - counted), Load: seconds(ended.End.Load)}
		dir := filepath.Join(searcher.Out, ended.Dir)
		seen := record.Examine(b.Context(), searcher.System, dir, &ended.Ended)
		if h, _, err := history.ReadDir(dir); err == nil && seen.Results != nil {
			r.observe(h, seen.Results.Results)
		}
		runs = append(runs, r)
		if err := json.NewEncoder(part).Encode(r); err != nil {
			b.Error(err)
		}
		found := slices.DeleteFunc(slices.Clone(r.Bugs), func(bug string) bool { return !r.found(bug) })
		fmt.Printf("run %d, seed %d: %s; found %v of %d bugs\n", ended.Number, r.Seed, r.Status, found, len(r.Bugs))
		counted = ended.Elapsed + time.Since(began)
	}
	_, err = searcher.Run(b.Context())
	require.NoError(b, err)
}

// A planter makes runs with a group of bugs on.
type planter struct {
	record.Machine
	group func() []string
}

func (p planter) Run(ctx context.Context, dir string, args []string) (child.Ended, error) {
	return p.Machine.Run(ctx, dir, append(slices.Clip(args), "--bug="+strings.Join(p.group(), ",")))
}

// newSearch builds a server with all bugs, and returns the search that 'sunder search' would make of it.
func newSearch(b *testing.B, server string) search.Search {
	c := catalogue()
	build := server + "@" + c.Targets[server].BugsVersion + "+bugs"
	require.Equal(b, child.Valid, cli.Execute(b.Context(), c, []string{"build", build}, os.Stdout, os.Stderr))

	args := []string{"--profile=" + spec.ProfileSearch, "--target=" + build, "--fleet=netns"}
	p, err := plan(args)
	require.NoError(b, err)
	return search.Search{
		Args: args, Target: server, TimeLimit: p.Test.TimeLimit, Longest: 15 * time.Minute,
		Settings: func(args []string) (map[string]string, error) {
			p, err := plan(args)
			if err != nil {
				return nil, err
			}
			return p.Randomized, nil
		},
	}
}

// plan returns the plan of the run with these arguments.
func plan(args []string) (*spec.Plan, error) {
	c := catalogue()
	s := &spec.Spec{Parts: spec.Parts{
		Targets: targetset.Set{Entries: c.Targets}, Fleets: c.Fleets, Nemeses: c.Nemeses, Checkers: c.Checkers,
	}}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	s.Declare(flags, "", "", "")
	s.Parts.Declare(flags, c.Workloads)
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	p, err := s.Plan()
	if err != nil {
		return nil, err
	}
	return p, targetset.Close(p.Test.Target)
}
