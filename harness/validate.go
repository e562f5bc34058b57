package harness

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/internal/limits"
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
		if s, ok := t.Target.(Sized); ok && t.Nodes >= 1 {
			errs = append(errs, s.Fits(t.Nodes))
		}
	}
	require(!t.Upgrades() || !t.demands(MixVersions), "an upgrade cannot be combined with temporary changes of version")
	errs = append(errs, t.Sites.validate(t.Nodes, timingOf(t.Target)))
	if t.Schedule != nil && t.Nodes >= 1 {
		errs = append(errs, t.Schedule.Check(t.Deeds, t.Layout(), t.faultTime()))
	}
	for _, when := range t.messageTriggers() {
		require(when.What == "" || slices.Contains(NodeNames(max(t.Nodes, 0)), when.What),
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

// minClients is how many clients each of several workloads needs, so that its calls are concurrent.
const minClients = 2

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
		if _, ok := w.Workload.(Accompanied); ok {
			accompanied = append(accompanied, w.Name)
		}
	}
	if len(accompanied) > 1 {
		return fmt.Errorf("workloads %s and %s both start client processes, and a test can have only one such workload",
			accompanied[0], accompanied[1])
	}
	if need := minClients * len(names); t.Clients < need {
		return fmt.Errorf("%d workloads need at least %d clients, got %d", len(names), need, t.Clients)
	}
	return nil
}

// validateCapabilities checks that the target and, if it is set, the fleet have what the other parts need.
func (t *Test) validateCapabilities() error {
	errs, demands := []error{Fit("the workload", t.workloadNeeds(), "the target", ClientsCan(t.Target))}, t.Demands()
	for _, d := range demands {
		errs = append(errs, d.FitTarget("the target", t.Target))
	}
	if t.Fleet != nil {
		errs = append(errs, FitFleet(demands, "the target", t.Target, "the fleet", t.Fleet.Can()))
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
		demands = append(demands, Demand{"fault " + f.Name(), cmp.Or(f.Pick, &Lane{}).Aiming, f.Needs(t.Deeds)})
	}
	for _, when := range t.messageTriggers() {
		demands = append(demands, Demand{"trigger " + when.String(), []Capability{RaftMessages}, []Capability{LinkTap}})
	}
	return demands
}

// messageTriggers returns the triggers of the fault streams and the schedule that wait for a Raft message.
func (t *Test) messageTriggers() []*Trigger {
	var all []*Trigger
	for _, l := range t.Lanes {
		all = append(all, l.When)
	}
	for _, f := range t.scheduled() {
		all = append(all, f.When)
	}
	return filter(all, (*Trigger).onMessage)
}

// Demand lists the capabilities that a source of faults needs.
type Demand struct {
	Name     string       // for errors: "nemesis loss"
	OfTarget []Capability // those that the target itself must have
	Needs    []Capability // those that the target or the fleet must have
}

// FitTarget returns an error if the named target lacks a capability, or must be spared the faults.
func (d Demand) FitTarget(name string, t Target) error {
	return errors.Join(Fit(d.Name, d.OfTarget, name, t.Can()), FitSpared(d.Name, d.Needs, name, t))
}

// FitFleet returns an error for the first capability that a target or its faults need, and that a fleet with the given
// capabilities lacks. The names are for the error.
func FitFleet(demands []Demand, targetName string, t Target, fleetName string, can []Capability) (err error) {
	if n, ok := t.(Needer); ok {
		err = Fit(targetName, n.Needs(), fleetName, can)
	}
	for _, d := range demands {
		err = cmp.Or(err, Fit(d.Name, Missing(d.Needs, t.Can()), fleetName, can))
	}
	return err
}

// validateRestore checks the parts that [Test].Restore needs.
func (t *Test) validateRestore() error {
	_, restorable := t.Target.(Restorable)
	_, enumerable := findWorkload[Enumerable](t)
	_, readable := t.Fleet.(LocalDisks)
	switch {
	case !t.Restore:
	case !restorable:
		return errors.New("the target cannot be restored from a snapshot")
	case !enumerable:
		return errors.New("a restore is checked through the workload register; add that")
	case t.Fleet != nil && !readable:
		return errors.New("a restore needs the members' disks on this machine; use the netns fleet")
	}
	return nil
}

// Upgrades reports whether the test's faults include a rolling upgrade or downgrade.
func (t *Test) Upgrades() bool { return t.demands(RollVersions) }

func (t *Test) demands(c Capability) bool {
	return slices.ContainsFunc(t.Demands(), func(d Demand) bool { return slices.Contains(d.Needs, c) })
}
