// Package spec turns the specification of a run into a [harness.Test]. It has no side effects and parses no flags, but
// its errors name the flags that the user has to change.
//
// The caller fills in a [Spec], applies the settings that [Spec.Implied], [Spec.Randomize] and [Spec.Fallbacks] return,
// in this order, and calls [Spec.Build]. These settings are returned by name, because a run records them as a command
// line, and because some are options of catalogue entries, which a Spec has no fields for.
//
// The defaults come from package sunder, whose Runner completes and runs the test.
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

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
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
	Restore                       bool
	Bugs                          []string
	Schedule                      string
	TargetFlags                   map[string]string
	Expect                        reports.Expectation

	// Auth says that the target's option auth is on.
	Auth bool
	// Manual lets the user inject faults during the run.
	Manual bool
	// Given has the names of the settings and options that were chosen explicitly, even if with their default value.
	Given map[string]bool
	Parts Parts

	// randomSpeed says that the profile chose Speed, so a fleet that cannot provide it may run the test at real speed.
	randomSpeed bool
	// randomTimeout says that the profile chose OpTimeout.
	randomTimeout bool
}

// Settings are values of settings and of the options of catalogue entries, by name.
type Settings map[string]string

// Target is the target of a run, and the catalogue entry that it was created from.
type Target struct {
	harness.Target
	Name     string
	Versions []string // the one that is launched, and then those that nodes may be restarted as
	Entry    harness.TargetEntry
}

// Load patterns.
const (
	LoadSteady = "steady"
	LoadTides  = "tides"
)

// ManualNemesis is the nemesis name that a run with manual faults records.
const ManualNemesis = "by-hand"

// implying is implemented by the options of a fleet whose nodes are listed in a file.
type implying interface {
	// Implied returns the defaults that suit the file, or nil if none was given. It fails if the number of nodes is
	// fixed, and the file has another.
	Implied(fixed bool, nodes int) (map[string]string, error)
}

// Implied returns the settings that follow from others: the number of nodes from the sites or a fleet's file, and the
// workload of a target that has only one.
func (s *Spec) Implied(target harness.TargetEntry) (Settings, error) {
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
	case len(s.Sites) == 0:
		nodes = s.Nodes
	case s.Given["nodes"] && s.Nodes != nodes:
		return nil, fmt.Errorf("--sites adds up to %d nodes, but --nodes is %d; remove --nodes", nodes, s.Nodes)
	default:
		implied["nodes"] = strconv.Itoa(nodes)
	}
	if len(target.Workloads) == 1 && !s.Given["workload"] {
		implied["workload"] = target.Workloads[0]
	}
	for _, name := range slices.Sorted(maps.Keys(s.Parts.Fleets)) {
		if fleet, ok := s.Parts.FleetOptions[name].(implying); ok {
			settings, err := fleet.Implied(s.Given["nodes"] || len(s.Sites) > 0, nodes)
			if err != nil {
				return nil, err
			}
			maps.DeleteFunc(settings, func(name, _ string) bool {
				return s.Given[name] && (name != "fleet" || s.Fleet != FleetAuto) || name == "nemesis" && s.pins(name)
			})
			if s.Profile == ProfileFailover { // it names its faults
				delete(settings, "profile")
				delete(settings, "nemesis")
			}
			maps.Copy(implied, settings)
		}
	}
	return implied, harness.CheckSize(nodes, s.Clients)
}

// Build validates the specification, and returns the test and the fleets that can run it. The test has no fleet and no
// directory yet. Its description extends about.
func (s *Spec) Build(target Target, about history.Test) (*harness.Test, Placement, error) {
	if s.Given["speed"] && s.Speed < 1 {
		return nil, Placement{}, fmt.Errorf("--speed must be from 1 to %d, got %d", harness.MaxSpeed, s.Speed)
	}
	chosen, err := s.workloads(target)
	if err != nil {
		return nil, Placement{}, err
	}
	about.Target = strings.TrimSuffix(target.Name+"@"+strings.Join(target.Versions, ","), "@")
	about.Workload, about.Nemesis, about.Bug = s.Workload, s.Nemesis, strings.Join(s.Bugs, ",")
	if s.Manual {
		about.Nemesis = strings.TrimPrefix(s.Nemesis+"+"+ManualNemesis, "none+")
	}
	test := &harness.Test{
		About: about, Target: target.Target, OtherVersions: target.Versions[1:], Workloads: chosen,
		Nodes: s.Nodes, Clients: cmp.Or(s.Clients, sunder.FixedClientsPerNode*s.Nodes*len(chosen)),
		Rate: s.Rate, Roam: s.Roam, Canaries: s.Canaries,
		TimeLimit: s.TimeLimit, OpTimeout: s.OpTimeout, LaunchTimeout: s.LaunchTimeout, RecoverTimeout: s.RecoverTimeout,
		Speed: s.Speed, Seed: s.Seed, Deeds: s.Parts.Nemeses.Deeds(), FailFast: s.FailFast, Restore: s.Restore,
	}
	if len(chosen) == 1 {
		test.Workload, test.Workloads = chosen[0].Workload, nil
	}
	if len(s.Sites) > 0 {
		test.Sites = harness.Sites{Sizes: s.Sites, Apart: s.SitesApart}
	}
	if err := s.setLoad(test); err != nil {
		return nil, Placement{}, err
	}
	if err := s.setFaults(test, target); err != nil {
		return nil, Placement{}, err
	}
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

// setLoad sets the load pattern and the minimum rate. A minimum of 0 leaves the choice to package sunder.
func (s *Spec) setLoad(test *harness.Test) error {
	switch {
	case s.Load == LoadSteady:
	case s.Load != LoadTides:
		return fmt.Errorf("--load: %w", suggest.Unknown("load", s.Load, []string{LoadSteady, LoadTides}))
	case s.Given["rate"]:
		return fmt.Errorf("--load %s varies the rate itself; remove --rate, or use --load %s", LoadTides, LoadSteady)
	default:
		test.Tide = workloads.Tides(s.Seed, test.Clients)
	}
	_, paced := test.AllWorkloads()[0].Workload.(harness.Paced) // such a workload has its own minimum
	switch given := s.Given["min-rate"]; {
	case s.MinRate <= 0:
		return fmt.Errorf("--min-rate must be above 0, got %v: a run without successful calls proves nothing", s.MinRate)
	case given && s.Rate > 0 && s.MinRate > s.Rate:
		return fmt.Errorf("--min-rate %v is more than --rate %v allows; lower it", s.MinRate, s.Rate)
	case given:
		test.MinRate = s.MinRate
	case s.Load == LoadTides && !paced && !harness.Adapts(test.Target):
		test.MinRate = sunder.TidesMinRate
	}
	return nil
}
