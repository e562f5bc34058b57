package harness

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/clients"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/internal/limits"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// MaxClients is how many clients a test can have. Workloads rely on it to make values unique.
const MaxClients = limits.Clients

// MaxKeys is how many keys a workload can use at a time, and MaxFaults how many faults a schedule can have.
const (
	MaxKeys   = limits.Keys
	MaxFaults = limits.Faults
)

// CheckSize returns an error if a test cannot have so many nodes or clients. [Test.Validate] includes it; call it first
// if you allocate something for each node or client.
func CheckSize(nodes, clients int) error {
	switch {
	case nodes > limits.Nodes:
		return fmt.Errorf("a cluster can have at most %d nodes, got %d", limits.Nodes, nodes)
	case clients > limits.Clients:
		return fmt.Errorf("a test can have at most %d clients, got %d", limits.Clients, clients)
	}
	return nil
}

// Validate reports everything that is wrong with the test. Fleet and Dir may still be unset. In a process that was
// started as a node, no test is valid.
func (t *Test) Validate() error {
	if err := refuseInNode(); err != nil {
		return err
	}
	if err := CheckSize(t.Nodes, t.Clients); err != nil {
		return err
	}
	var errs []error
	require := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	complete := t.Target != nil && len(t.AllWorkloads()) > 0
	require(complete, "a test needs a target and a workload")
	if err := t.validateWorkloads(); err != nil {
		return errors.Join(append(errs, err)...)
	}
	require(t.Nodes >= 1, "a cluster needs at least one node, got %d", t.Nodes)
	require(t.Clients >= 1, "a test needs at least one client, got %d", t.Clients)
	require(t.Rate >= 0, "the rate must not be negative, got %v", t.Rate)
	require(t.MinRate >= 0, "the minimum rate must not be negative, got %v", t.MinRate)
	require(t.TimeLimit > 0, "the time limit must be positive, got %v", t.TimeLimit)
	require(t.OpTimeout > 0, "the operation timeout must be positive, got %v", t.OpTimeout)
	require(t.LaunchTimeout > 0 && t.RecoverTimeout > 0, "the timeouts for launch and recovery must be positive")
	if complete {
		errs = append(errs, t.validateCapabilities(), t.validateSpeed(), t.validateRestore())
		if s, ok := t.Target.(target.SizeChecker); ok && t.Nodes >= 1 {
			errs = append(errs, s.Fits(t.Nodes))
		}
	}
	require(!t.Upgrades() || !t.demands(capability.MixVersions),
		"an upgrade cannot be combined with temporary changes of version")
	errs = append(errs, validateSites(t.Sites, t.Nodes, features.Timing(t.Target)))
	if t.Schedule != nil && t.Nodes >= 1 {
		errs = append(errs, t.Schedule.Check(t.Deeds, t.Layout(), t.faultTime()))
	}
	for _, when := range t.messageTriggers() {
		require(when.What == "" || slices.Contains(node.Names(max(t.Nodes, 0)), when.What),
			"trigger %s: the cluster has no node %q", when, when.What)
	}
	for _, l := range t.Lanes {
		if l.Direct == nil && l.Series == nil {
			require(l.Nemesis != nil, "nemesis %q is missing", l.Name)
			require(l.Hold > 0, "nemesis %s: the hold time must be positive, got %v", l.Name, l.Hold)
			require(l.Rest >= 0, "nemesis %s: the rest time must not be negative, got %v", l.Name, l.Rest)
		}
	}
	return errors.Join(errs...)
}

// validateWorkloads checks that the Workloads of a test can run concurrently.
func (t *Test) validateWorkloads() error {
	if len(t.Workloads) == 0 {
		return nil
	}
	if t.Workload != nil {
		return errors.New("a test has either Workload or Workloads, not both")
	}
	var names, accompanied []string
	for _, w := range t.Workloads {
		if w.Name == "" || w.Workload == nil {
			return errors.New("each of several workloads needs a name and a workload")
		}
		if slices.Contains(names, w.Name) {
			return fmt.Errorf("workload %s is listed twice", w.Name)
		}
		names = append(names, w.Name)
		if _, ok := w.Workload.(CompanionStarter); ok {
			accompanied = append(accompanied, w.Name)
		}
	}
	if len(accompanied) > 1 {
		return fmt.Errorf("workloads %s and %s both start client processes, and a test can have only one such workload",
			accompanied[0], accompanied[1])
	}
	if need := clients.MinPerWorkload * len(names); t.Clients < need {
		return fmt.Errorf("%d workloads need at least %d clients, got %d", len(names), need, t.Clients)
	}
	return nil
}

// validateCapabilities checks that the target and, if it is set, the fleet have what the other parts need.
func (t *Test) validateCapabilities() error {
	errs, demands := []error{
		capability.Check("the workload", t.workloadNeeds(), "the target", target.Capabilities(t.Target)),
	}, t.Demands()
	for _, d := range demands {
		errs = append(errs, d.FitTarget("the target", t.Target))
	}
	if t.Fleet != nil {
		errs = append(errs, t.withCause(FitFleet(demands, "the target", t.Target, "the fleet", t.Fleet.Can())))
	}
	return errors.Join(errs...)
}

// Demands returns the capabilities that each fault stream and each scheduled fault needs. They allow choosing a fleet
// before one is opened.
func (t *Test) Demands() (demands []Demand) {
	for _, l := range t.Lanes {
		demands = append(demands, Demand{"nemesis " + l.Name, l.Aiming, l.Needs()})
	}
	for _, f := range t.scheduled() {
		demands = append(demands, Demand{"fault " + f.Name(), cmp.Or(f.Pick, &fault.Stream{}).Aiming, f.Needs(t.Deeds)})
	}
	for _, when := range t.messageTriggers() {
		demands = append(demands, Demand{
			"trigger " + when.String(), []capability.Name{capability.RaftMessages}, []capability.Name{capability.LinkTap},
		})
	}
	return demands
}

// messageTriggers returns the triggers of the fault streams and the schedule that wait for a Raft message.
func (t *Test) messageTriggers() []*fault.Trigger {
	var all []*fault.Trigger
	for _, l := range t.Lanes {
		all = append(all, l.When)
	}
	for _, f := range t.scheduled() {
		all = append(all, f.When)
	}
	return lists.Filter(all, onMessage)
}

// Demand lists the capabilities that a source of faults needs.
type Demand struct {
	Name     string            // for errors: "nemesis loss"
	OfTarget []capability.Name // those that the target itself must have
	Needs    []capability.Name // those that the target or the fleet must have
}

// FitTarget returns an error if the named target lacks a capability, or must be spared the faults.
func (d Demand) FitTarget(name string, t target.Target) error {
	return errors.Join(capability.Check(d.Name, d.OfTarget, name, t.Can()), target.CheckExcluded(d.Name, d.Needs, name, t))
}

// FitFleet returns an error for the first capability that a target or its faults need, and that a fleet with the given
// capabilities lacks. The names are for the error.
func FitFleet(
	demands []Demand, targetName string, t target.Target, fleetName string, can []capability.Name,
) (err error) {
	if n, ok := t.(target.FleetRequirer); ok {
		err = capability.Check(targetName, n.Needs(), fleetName, can)
	}
	for _, d := range demands {
		err = cmp.Or(err, capability.Check(d.Name, capability.Missing(d.Needs, t.Can()), fleetName, can))
	}
	return err
}

// validateRestore checks the parts that [Test].Restore needs.
func (t *Test) validateRestore() error {
	_, restorable := t.Target.(target.Restorable)
	_, enumerable := findWorkload[workload.Enumerable](t)
	_, readable := t.Fleet.(node.LocalDisks)
	switch {
	case !t.Restore:
	case !restorable:
		return errors.New("the target cannot be restored from a snapshot")
	case !enumerable:
		return errors.New("a restore is checked through the workload register; add that")
	case t.Fleet != nil && !readable:
		return errors.New("a restore needs a fleet that can write the members' disks")
	}
	return nil
}

// Upgrades reports whether the test's faults include a rolling upgrade or downgrade.
func (t *Test) Upgrades() bool { return t.demands(capability.RollVersions) }

func (t *Test) demands(c capability.Name) bool {
	return slices.ContainsFunc(t.Demands(), func(d Demand) bool { return slices.Contains(d.Needs, c) })
}

// refuseInNode returns an error if this process was started as a node. Some nodes are processes of the controller's own
// program. If that program ignores the node's command, as a test binary does, it reaches its test again, and every
// node would start a cluster of its own.
func refuseInNode() error {
	if os.Getenv(node.WatchdogEnv) == "" {
		return nil
	}
	command := os.Args[min(1, len(os.Args)-1)]
	return fmt.Errorf("this program was started as a node (command %q, %s is set) and tried to run a test instead: "+
		"serve the command first in TestMain or main, with the ServeIfNode of its package or with cli.Main",
		command, node.WatchdogEnv)
}

// validateSites checks the sites against the size of the cluster, and against its timing if that is known.
func validateSites(s node.Sites, nodes int, timing *history.Timing) error {
	if len(s.Sizes) == 0 {
		return nil
	}
	total := 0
	for _, size := range s.Sizes {
		total += size
		if size < 1 {
			return fmt.Errorf("a site needs at least one node, got %d", size)
		}
	}
	if total != nodes || len(s.Sizes) < 2 {
		return fmt.Errorf("there must be two or more sites with %d nodes in total, got %v", nodes, s.Sizes)
	}
	if s.Apart < 0 {
		return fmt.Errorf("the latency between sites must not be negative, got %v", s.Apart)
	}
	if timing != nil && timing.Election > 0 && timing.Heartbeat+2*s.Apart > timing.Election {
		return fmt.Errorf("sites that are %v apart could not keep a leader: the round trip and the heartbeat interval of %v "+
			"exceed the election timeout of %v", s.Apart, timing.Heartbeat, timing.Election)
	}
	return nil
}

// onMessage reports whether there is a trigger, and it waits for a Raft message.
func onMessage(t *fault.Trigger) bool {
	return t != nil && (t.Event == fault.VoteGranted || t.Event == fault.AppendAcknowledged ||
		t.Event == fault.CommitAdvanced)
}
