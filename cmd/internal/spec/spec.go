// Package spec decides the settings of a run on the command line, and builds its [harness.Test].
//
// [Spec.Declare] binds the settings to flags. After they are parsed, [Spec.Plan] takes each setting from the first of
// these that has it:
//
//  1. the user's flags;
//  2. what those imply, such as the number of nodes in a fleet's file or a server's configuration;
//  3. the profile, which may randomize it;
//  4. a fallback for a target that is slow or lacks an operation (it also replaces too short a randomized timeout);
//  5. the flag's default.
//
// Each choice is written back to its flag, from which the run's recorded command is made. Defaults that Go tests share
// come from package sunder, whose Runner finds no setting left to decide.
package spec

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/workloads"
)

// Spec specifies one run. Its fields correspond to the flags of 'sunder run'.
type Spec struct {
	Target, Fleet, Nemesis        string
	Workload                      string // one name, or several joined by commas
	Nodes, Clients, Speed         int
	Sites                         []int
	SitesApart                    time.Duration
	Rate, MinRate                 float64
	TimeLimit, OpTimeout          time.Duration
	Hold, Rest                    time.Duration
	LaunchTimeout, RecoverTimeout time.Duration
	Seed                          uint64
	Profile, Load                 string
	Roam, Canaries, FailFast      bool
	FailFastOn                    string
	Restore, StockTimeouts        bool
	Bugs                          []string
	Schedule, Ledger, Source      string
	TargetFlags                   map[string]string
	Expect                        reports.Expectation

	// FailOnBugs are the known bugs that --known-bugs names.
	FailOnBugs []string
	// Lesson is text for the top of the report.
	Lesson string
	// Manual lets the user inject faults during the run.
	Manual bool
	// Given has the names of the settings and options that were chosen explicitly, even if with their default value.
	Given map[string]bool
	Parts Parts

	flags *pflag.FlagSet
	// pinned is the value of the flag that [Source.Pin] returns.
	pinned string
	// auth says that the target's option auth is on.
	auth bool
	// randomSpeed says that the profile chose Speed, so a fleet that cannot provide it may run the test at real speed.
	randomSpeed bool
	// givenNodes says that the user's flags state or imply Nodes.
	givenNodes bool
	// randomTimeout says that the profile chose OpTimeout.
	randomTimeout bool
	// randomLimits says that the profile chose the target's option limits.
	randomLimits bool
}

// Settings are values of settings and of the options of catalogue entries, by name.
type Settings map[string]string

// Target is the target of a run, and the catalogue entry that it was created from.
type Target struct {
	target.Target
	Name     string
	Versions []string // the one that is launched, and then those that nodes may be restarted as
	Entry    target.Entry
	// Source is nil unless one of the versions is built from a working tree.
	Source *Source
}

// Load patterns.
const (
	LoadSteady   = "steady"
	LoadVariable = "tides"
)

// ManualNemesis is the nemesis name that a run with manual faults records.
const ManualNemesis = "by-hand"

// implied returns the settings that follow from others: the number of nodes from the sites or a fleet's file, the
// target's own defaults, and the workload of a target that has only one.
func (s *Spec) implied(target target.Entry) (Settings, error) {
	implied, nodes := Settings{}, 0
	for _, size := range s.Sites {
		if err := harness.CheckSize(size, 0); err != nil { // the sum could overflow
			return nil, fmt.Errorf("--sites: %w", err)
		}
		nodes += size
	}
	switch {
	case len(s.Sites) == 0 && s.Given["sites-apart"]:
		return nil, errors.New("--sites-apart needs --sites, such as --sites 3,2")
	case len(s.Sites) == 0 && !s.Given["nodes"] && target.Defaults.Nodes > 0:
		nodes = target.Defaults.Nodes
		implied["nodes"] = strconv.Itoa(nodes)
	case len(s.Sites) == 0:
		nodes = s.Nodes
	case s.Given["nodes"] && s.Nodes != nodes:
		return nil, fmt.Errorf("--sites adds up to %d nodes, but --nodes is %d; remove --nodes", nodes, s.Nodes)
	default:
		implied["nodes"] = strconv.Itoa(nodes)
	}
	for name, timeout := range map[string]time.Duration{
		"launch-timeout": target.Defaults.LaunchTimeout, "recover-timeout": target.Defaults.RecoverTimeout,
	} {
		if timeout > 0 && !s.Given[name] {
			implied[name] = timeout.String()
		}
	}
	if len(target.Workloads) == 1 && !s.Given["workload"] {
		implied["workload"] = target.Workloads[0]
	}
	for _, name := range slices.Sorted(maps.Keys(s.Parts.Fleets)) {
		if fleet, ok := s.Parts.FleetOptions[name].(provider.DefaultsProvider); ok {
			settings, err := fleet.Implied(s.Given["nodes"] || implied["nodes"] != "", nodes)
			if err != nil {
				return nil, err
			}
			maps.DeleteFunc(settings, func(name, _ string) bool {
				return s.Given[name] && (name != "fleet" || s.Fleet != FleetAuto) || name == "nemesis" && s.pins(name)
			})
			if s.Profile == ProfileFailover { // it randomizes nothing either
				delete(settings, "profile")
			}
			maps.Copy(implied, settings)
		}
	}
	return implied, harness.CheckSize(nodes, s.Clients)
}

// build validates the specification, and returns the test and the fleets that can run it. The test has no fleet and no
// directory yet. Its description extends about.
func (s *Spec) build(target Target, about history.Test) (*harness.Test, Placement, error) {
	if s.Given["speed"] && s.Speed < 1 {
		return nil, Placement{}, fmt.Errorf("--speed must be from 1 to %d, got %d", harness.MaxSpeed, s.Speed)
	}
	chosen, err := s.workloads(target)
	if err != nil {
		return nil, Placement{}, err
	}
	if err := s.followLedger(); err != nil {
		return nil, Placement{}, err
	}

	test := s.newTest(target, chosen, about)
	if err := s.setLoad(test); err != nil {
		return nil, Placement{}, err
	}
	if err := s.setFaults(test, target); err != nil {
		return nil, Placement{}, err
	}

	// The fleet comes last, because it must provide what the workloads and the faults need.
	placement, err := s.place(test, target)
	if err != nil {
		return nil, Placement{}, err
	}
	test.About.Fleet = placement.Fleets[0]
	if s.Parts.Fleets[test.About.Fleet].MembersOnly && len(test.Layout().Companions) > 0 {
		return nil, Placement{}, fmt.Errorf("fleet %s runs only members, but workload %s or the target needs other "+
			"processes too", test.About.Fleet, s.Workload)
	}

	if _, err := test.PromisedWorkloads(); err != nil {
		return nil, Placement{}, fmt.Errorf("--workload: %w", err)
	}
	return test, placement, test.Validate()
}

// followLedger makes the faults of a search's run prefer what its ledger lists as least tried.
func (s *Spec) followLedger() error {
	if s.Ledger == "" {
		return nil
	}
	l, err := ledger.Read(s.Ledger)
	if err != nil {
		return fmt.Errorf("--ledger: %w", err)
	}

	s.Parts.Nemeses = s.Parts.Nemeses.Continue(l.Inside).StallAtRare(l.Blocks, l.Changed).Prefer(l.Preferred)
	if s.Nemesis == "search" { // any other names its faults
		for _, family := range l.Omitted {
			delete(s.Parts.Nemeses, family) // Continue has made a copy
		}
	}
	return nil
}

// newTest returns a test with the settings that need no further decision.
func (s *Spec) newTest(target Target, chosen []workload.Named, about history.Test) *harness.Test {
	about.Target = strings.TrimSuffix(target.Name+"@"+strings.Join(target.Versions, ","), "@")
	about.Workload = s.Workload
	about.Bug = strings.Join(s.Bugs, ",")
	about.Nemesis = s.Nemesis
	if s.Manual {
		about.Nemesis = strings.TrimPrefix(about.Nemesis+"+"+ManualNemesis, "none+")
	}

	test := &harness.Test{
		About: about, Target: target.Target, OtherVersions: target.Versions[1:], Workloads: chosen,
		Nodes: s.Nodes, Clients: cmp.Or(s.Clients, sunder.FixedClientsPerNode*s.Nodes*len(chosen)),
		Rate: s.Rate, Roam: s.Roam, Canaries: s.Canaries,
		TimeLimit: s.TimeLimit, OpTimeout: s.OpTimeout, LaunchTimeout: s.LaunchTimeout, RecoverTimeout: s.RecoverTimeout,
		Speed: s.Speed, Seed: s.Seed, Deeds: s.Parts.Nemeses.Deeds(), Restore: s.Restore,
		FailFast: s.FailFast || s.FailFastOn != "", RecordFailpoints: s.Ledger != "",
		FailOnBugs: s.FailOnBugs, Supplied: s.supplied() != "",
	}
	if len(chosen) == 1 {
		test.Workload = chosen[0].Workload
		test.Workloads = nil
	}
	if len(s.Sites) > 0 {
		test.Sites = node.Sites{Sizes: s.Sites, Apart: s.SitesApart}
	}
	return test
}

// setLoad sets the load pattern and the minimum rate.
func (s *Spec) setLoad(test *harness.Test) error {
	switch {
	case s.Load == LoadSteady:
	case s.Load != LoadVariable:
		return fmt.Errorf("--load: %w", suggest.Unknown("load", s.Load, []string{LoadSteady, LoadVariable}))
	case s.Given["rate"]:
		return fmt.Errorf("--load %s varies the rate itself; remove --rate, or use --load %s", LoadVariable, LoadSteady)
	default:
		test.Load = workloads.RandomLoad(s.Seed, test.Clients)
	}
	switch given := s.Given["min-rate"]; {
	case s.MinRate <= 0:
		return fmt.Errorf("--min-rate must be above 0, got %v: a run without successful calls proves nothing", s.MinRate)
	case given && s.Rate > 0 && s.MinRate > s.Rate:
		return fmt.Errorf("--min-rate %v is more than --rate %v allows; lower it", s.MinRate, s.Rate)
	case given:
		test.MinRate = s.MinRate
	default:
		test.MinRate = sunder.MinRate(test, s.Load == LoadVariable)
	}
	return nil
}
