package excuse

import (
	"encoding/json"
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

const s = time.Second

var n1 = []string{"n1"}

// An event adds something to a made-up run of the nodes n1 and n2.
type event func(*Ledger)

func run(events ...event) *Ledger {
	l := ForNotes(&history.Notes{Test: &history.Test{Nodes: []string{"n1", "n2"}, Traits: map[history.Trait]bool{}}})
	for _, add := range events {
		add(l)
	}
	return l
}

func observed[T any](list *[]history.Observed[T], node string, at time.Duration, what T) {
	*list = append(*list, history.Observed[T]{Node: node, At: at, What: what})
}

func faultAt(from, to time.Duration, impact history.Impact) event {
	return func(l *Ledger) {
		l.notes.Faults = append(l.notes.Faults, history.Fault{Began: from, InForce: from, Healing: to, Healed: to, Confirmed: true, Impact: impact})
	}
}

// fault lasts from 10 s to 12 s.
func fault(impact history.Impact) event { return faultAt(10*s, 12*s, impact) }

func won(node string, term uint64, at time.Duration) event {
	return func(l *Ledger) { observed(&l.notes.Claims, node, at, history.Claim{Term: term}) }
}

func follows(node string, term uint64, at time.Duration) event {
	return func(l *Ledger) { observed(&l.notes.Statuses, node, at, history.Status{Role: "follower", Term: term}) }
}

// succeeds is an election of which both nodes learn at once.
func succeeds(node string, term uint64, at time.Duration) event {
	return func(l *Ledger) {
		won(node, term, at)(l)
		follows("n1", term, at)(l)
		follows("n2", term, at)(l)
	}
}

func exited(at time.Duration, log ...string) event {
	return func(l *Ledger) { observed(&l.notes.Exits, "n1", at, history.Exit{Log: log}) }
}

func alarmed(at time.Duration, line string) event {
	return func(l *Ledger) { observed(&l.notes.Alarms, "n1", at, history.Alarm{What: "panic", Line: line}) }
}

func named(alias string, at time.Duration) event {
	return func(l *Ledger) { observed(&l.notes.Aliases, "n1", at, history.Alias{Alias: alias}) }
}

func rejoined(l *Ledger) {
	observed(&l.notes.Memberships, "", 14*s, history.Members{Nodes: []string{"n1", "n2"}})
}

func exitedEarly(l *Ledger) { observed(&l.notes.EarlyExits, "n1", 10*s, history.Exit{}) }

func installed(index uint64, at time.Duration) event {
	return func(l *Ledger) {
		observed(&l.notes.LoggedSteps, "n1", at, history.Step{What: history.StepInstalledSnapshot, SnapshotIndex: index})
	}
}

func saved(index uint64, at time.Duration) event {
	return func(l *Ledger) {
		observed(&l.notes.LoggedSteps, "n1", at, history.Step{What: history.StepSavedSnapshot, SnapshotIndex: index})
	}
}

func snapshot(at time.Duration) event {
	return func(l *Ledger) {
		observed(&l.notes.LoggedSteps, "n1", at, history.Step{What: history.StepInstalledSnapshot})
	}
}

func acked(index uint64, at time.Duration) event {
	return func(l *Ledger) {
		observed(&l.notes.Messages, "n1", at, history.Message{Type: history.MessageAck, Index: index, Sent: at})
	}
}

func answered(term uint64, at time.Duration) event {
	return func(l *Ledger) {
		observed(&l.notes.Messages, "n1", at, history.Message{Type: history.MessageAck, Term: term, Asked: at, Sent: at})
	}
}

func committed(index uint64, at time.Duration) event {
	return func(l *Ledger) { observed(&l.notes.Statuses, "n1", at, history.Status{Commit: index}) }
}

func sentSnapshot(index uint64, at time.Duration) event {
	return func(l *Ledger) {
		observed(&l.notes.Messages, "n2", at, history.Message{Type: history.MessageSnapshot, To: "n1", Index: index, Sent: at})
	}
}

func held(from, to time.Duration) event { return faultAt(from, to, history.Impact{Frozen: n1}) }

func followsAgain(at time.Duration) event {
	return func(l *Ledger) { observed(&l.notes.LoggedSteps, "n1", at, history.Step{What: history.StepFollower}) }
}

func trait(t history.Trait) event     { return func(l *Ledger) { l.notes.Test.Traits[t] = true } }
func tap(t history.Tap) event         { return func(l *Ledger) { observed(&l.notes.Taps, "", 0, t) } }
func machine(m history.Machine) event { return func(l *Ledger) { l.notes.Machine = &m } }

// stalled is the longest stall of a run, and ends at 10 s.
func stalled(elapsed time.Duration) event {
	return func(l *Ledger) {
		machine(history.Machine{LateMax: elapsed})(l)
		observed(&l.notes.Stalls, "", 10*s, history.Stall{Elapsed: elapsed})
	}
}

func ledBy(leader string, at time.Duration) event {
	return func(l *Ledger) { observed(&l.notes.Statuses, "n1", at, history.Status{Leader: leader}) }
}

func paused(node string) event {
	return fault(history.Impact{Down: []string{node}, Paused: []string{node}})
}

func linkCut(a, b string) event {
	return fault(history.Impact{Cut: history.Link{From: a, To: b}.Both()})
}

// quiet asks whether faults explain that a watch at n1, which must not be silent for 5 s, was silent for a period.
func quiet(since, until time.Duration, events ...event) bool {
	_, _, unexplained := run(events...).Unexplained(0, "n1", 0, since, until, 5*s)
	return !unexplained
}

// quietSinceOpened is like quiet, for a watch that hears nothing from its start until the first minute is over.
func quietSinceOpened(opened time.Duration, events ...event) bool {
	_, _, unexplained := run(events...).Unexplained(0, "n1", opened, opened, 60*s, 5*s)
	return !unexplained
}

// orderly marks the first fault as maintenance.
func orderly(l *Ledger) { l.notes.Faults[0].Orderly = new(true) }

// maintenance is an operation that names no node, such as a defragmentation.
func maintenance(l *Ledger) {
	fault(history.Impact{})(l)
	orderly(l)
}

func cpuWait(share float64) event {
	return func(l *Ledger) { l.notes.Recovery = &history.Recovery{CPUWait: &share} }
}

// succeeded is a call at n1 from 19 s to 20 s.
func succeeded(t *testing.T, f string) event {
	h := &history.History{}
	require.NoError(t, h.Append(history.Event{At: 19 * s, Kind: history.Invoke, F: f, Node: "n1", Value: json.RawMessage("1")}))
	require.NoError(t, h.Append(history.Event{At: 20 * s, Kind: history.OK, F: f, Node: "n1", Value: json.RawMessage("1")}))
	return func(l *Ledger) { l.calls = h.Calls() }
}

// deposed lets n2 replace n1 at 10 s, which n1 learns at 14 s.
func deposed(l *Ledger) {
	won("n1", 1, 0)(l)
	won("n2", 2, 10*s)(l)
	follows("n1", 2, 14*s)(l)
}

// A boundary is a pair of cases that differ as little as possible. A rule must apply to the first only.
type boundary func(r *Rule) (inside, outside bool)

func covers(r *Rule, node string, at time.Duration, events ...event) bool {
	return run(events...).Covers(r, node, at, at)
}

func begins(at time.Duration, events ...event) boundary {
	return func(r *Rule) (bool, bool) { return covers(r, "n1", at, events...), covers(r, "n1", at-1, events...) }
}

func ends(at time.Duration, events ...event) boundary {
	return func(r *Rule) (bool, bool) { return covers(r, "n1", at, events...), covers(r, "n1", at+1, events...) }
}

func onlyItsNode(e event) boundary {
	return func(r *Rule) (bool, bool) { return covers(r, "n1", 10*s, e), covers(r, "n2", 10*s, e) }
}

func needs(evidence, lookalike event, common ...event) boundary {
	return func(r *Rule) (bool, bool) {
		return covers(r, "n1", 10*s, append(common, evidence)...), covers(r, "n1", 10*s, append(common, lookalike)...)
	}
}

func raced(l *Ledger, high, low history.Message, entered, led time.Duration) bool {
	return l.HeartbeatRaced("n1", high, low, entered, led)
}

func voters(at time.Duration, nodes ...string) event {
	return func(l *Ledger) { observed(&l.notes.Voters, "n1", at, history.Members{Nodes: nodes}) }
}

func onlyN2Votes(at time.Duration) event { return voters(at, "n2", "n3") }
func allVote(at time.Duration) event     { return voters(at, "n1", "n2", "n3") }

// uncertain asks whether n1 and n2 are a quorum of three nodes for a second.
func uncertain(from time.Duration, events ...event) bool {
	l := run(events...)
	l.notes.Test.Nodes = []string{"n1", "n2", "n3"}
	return l.QuorumUncertain(0, []string{"n1", "n2"}, from, from+s, func(history.Call) bool { return true })
}

func waited(node string, share float64) event {
	return func(l *Ledger) { observed(&l.notes.CPUWaits, node, 20*s, history.CPUWait{Over: 10 * s, Share: share}) }
}

var lateController = machine(history.Machine{LateP99: s, LateMax: s})

// starves asks whether n1 was starved from 10 s to 20 s.
func starves(clientsRan bool, events ...event) bool {
	return run(events...).Starves("n1", 10*s, 20*s, clientsRan) != ""
}

func decides(inside, outside bool) boundary {
	return func(*Rule) (bool, bool) { return inside, outside }
}

func explains(inside, outside *Rule) boundary {
	return func(r *Rule) (bool, bool) { return inside == r, outside == r }
}

// expiry is a lease that ended at some time, after renewals that took no time.
func expiry(ttl, gone time.Duration, renewals ...time.Duration) Expiry {
	e := Expiry{TTL: ttl, Renewed: ttl, Alive: gone, Gone: gone}
	for _, at := range renewals {
		e.Promise = Renewal{"n1", at, at}
		e.Renewals = append(e.Renewals, e.Promise)
	}
	return e
}

// ofGrant makes a grant the promise that an expiry has broken.
func ofGrant(e Expiry) Expiry {
	e.Renewed = 0
	return e
}

// slowRenewal is the end of a lease that is due at 2 s, and whose keep-alive is in flight from 0.5 s to 2.1 s.
func slowRenewal(gone time.Duration) Expiry {
	e := expiry(2*s, gone, 0)
	e.Promise = Renewal{"n1", s / 2, 2*s + s/10}
	return e
}

// The events that the boundaries share.
var (
	nothing   = func(*Ledger) {}
	killed    = history.Impact{Down: n1, Killed: n1}
	kill      = fault(killed)
	unplug    = fault(history.Impact{Down: n1, Unplugged: n1})
	pause     = fault(history.Impact{Down: n1, Paused: n1})
	power     = fault(history.Impact{Down: n1, Killed: n1, Unsynced: n1})
	erase     = fault(history.Impact{Down: n1, Killed: n1, Erased: n1})
	diskError = fault(history.Impact{Down: n1, Disk: n1})
	oneError  = fault(history.Impact{Disk: n1, Erring: n1})
	oneFull   = fault(history.Impact{Disk: n1, Erring: n1, Full: n1})
	fullDisk  = fault(history.Impact{Down: n1, Disk: n1, Full: n1})
	slowDisk  = fault(history.Impact{Disk: n1})
	clock     = fault(history.Impact{Clock: n1})
	cut       = fault(history.Impact{Cut: history.Link{From: "n1", To: "n2"}.Both()})
	version   = fault(history.Impact{Version: n1})
	upgrade   = fault(history.Impact{Version: n1, Upgraded: n1})
	idleKill  = func(l *Ledger) { kill(l); l.notes.Faults[0].Nothing = true }
	replace   = func(l *Ledger) { observed(&l.notes.Memberships, "", 11*s, history.Members{Nodes: []string{"n2"}}) }
	loads     = func(l *Ledger) { l.notes.Phases = []history.Span{{Phase: history.PhaseLoad, From: 3 * s}} }
	busy      = machine(history.Machine{Others: 0.26})
	consul    = trait(history.SessionTimers)
	learned   = 14*s + margin
	high, low = history.Message{Sent: 5 * s}, history.Message{Sent: 6 * s}
	request   = history.Message{Type: history.MessageRequestVote, Term: 3, Sent: 5 * s}
	answer    = func(term uint64, asked time.Duration) history.Message {
		return history.Message{Term: term, Asked: asked}
	}
	upstream = &history.KnownBug{Ref: "db#1", Tolerated: true}
)

func TestBoundaries(t *testing.T) {
	compacts := func(flag string) bool {
		may, _ := MayCompactItself(&history.Test{Target: "etcd", Options: map[string]string{"target-flag": flag}})
		return may
	}
	trusted := func(l *Ledger) { l.notes.Faults[0].Evidence = []byte(`{"trusts_answer": true}`) }
	cutLater := func(at time.Duration) event {
		return func(l *Ledger) {
			l.notes.Faults = append(l.notes.Faults, history.Fault{Index: 1, Began: at, Healed: at + s})
		}
	}
	cases := map[*Rule][]boundary{
		Restart: {
			begins(10*s, kill), ends(12*s, kill), onlyItsNode(kill), needs(kill, unplug), needs(kill, pause), needs(kill, idleKill),
			ends(10*s, exited(10*s)), ends(10*s, version), begins(12*s, version),
		},
		Rejoin: {
			ends(17*s, kill), needs(kill, unplug), ends(25*s, exited(10*s), succeeded(t, "read")),
			ends(14*s, kill, ledBy("n2", 13*s)), ends(17*s, kill, ledBy("n2", 11*s)), ends(17*s, kill, ledBy("", 13*s)),
		},
		ErasedDisk: {begins(10*s, erase), ends(12*s, erase), onlyItsNode(erase), needs(erase, power), ends(11*s, replace)},
		OwnCluster: {begins(10*s, erase), needs(erase, power), needs(nothing, replace, erase)},
		ErasedVoter: {
			begins(10*s, erase), needs(erase, power), decides(run(erase).StaysErased("n1"), run(erase, replace).StaysErased("n1")),
		},
		PowerFailure: {ends(12*s, power), onlyItsNode(power), needs(power, kill), needs(diskError, slowDisk)},
		NoSync:       {needs(tap(history.Tap{NoSync: true}), tap(history.Tap{}))},
		Launch:       {ends(3*s-1, loads)},
		Outage:       {begins(10*s, pause), ends(10*s, pause), onlyItsNode(pause), needs(pause, cut)},
		Handover: {
			ends(15*s+margin, won("n1", 1, 0), won("n2", 2, 10*s)), ends(17*s+margin, won("n1", 1, 0), won("n2", 2, 10*s), cut),
			ends(11*s+margin, won("n2", 1, 0), won("n3", 2, 10*s), follows("n1", 2, 11*s)), ends(16*s+margin, deposed, follows("n2", 2, 16*s)),
			begins(10*s-margin, deposed), ends(learned, deposed), ends(10*s+margin, deposed, exited(9*s)),
			ends(10*s+margin, deposed, faultAt(9*s, 13*s, killed)), ends(10*s+margin, won("n1", 1, 0), won("n1", 2, 10*s)),
		},
		NewLeader: {begins(10*s, won("n2", 1, 10*s)), ends(20*s, won("n2", 1, 10*s), succeeded(t, "grant"))},
		FastKeepAlive: {
			needs(trait(history.FastKeepAlive), nothing, deposed), ends(14*s, trait(history.FastKeepAlive), deposed),
			needs(won("n1", 1, 0), won("n2", 1, 0), trait(history.FastKeepAlive)),
		},
		ClockFault: {
			begins(10*s, clock), ends(12*s, clock), needs(clock, pause), needs(won("n1", 1, 0), won("n2", 1, 0), clock),
			needs(won("n1", 2, 12*s+margin), won("n1", 2, 12*s+margin+1), won("n2", 1, 0), clock),
			needs(follows("n1", 2, 10*s-margin), follows("n1", 2, 10*s-margin-1), won("n1", 1, 0), won("n2", 2, s), clock),
		},
		watchStart: {decides(run().WatchStarting(0, 7, 107), run().WatchStarting(0, 7, 108))},
		quietConnection: {
			begins(10*s, pause), ends(12*s, pause), onlyItsNode(pause), needs(pause, cut),
			decides(quiet(5*s+1, 12*s, pause), quiet(5*s, 12*s, pause)), decides(quiet(9*s, 17*s-1, pause), quiet(9*s, 17*s, pause)),
			begins(10*s, maintenance), ends(12*s, maintenance),
			decides(quiet(9*s, 17*s-1, maintenance), quiet(9*s, 17*s, maintenance)),
			decides(quiet(9*s, 60*s, fault(history.Impact{})), quiet(9*s, 60*s, maintenance)),
			decides(quiet(9*s, 60*s, kill, orderly), quiet(9*s, 60*s, pause, orderly)),
			needs(maintenance, fault(history.Impact{Idle: true})), needs(maintenance, fault(history.Impact{ReadOnly: true})),
			decides(quiet(9*s, 14*s, maintenance), quiet(9*s, 14*s, fault(history.Impact{Idle: true}))),
			decides(quietSinceOpened(14*s-1, kill), quietSinceOpened(14*s, kill)),
			decides(quiet(20*s, 60*s, kill), quiet(20*s, 60*s, slowDisk)), decides(quiet(9*s, 60*s, unplug), quiet(9*s, 60*s, clock)),
			decides(quiet(9*s, 60*s, linkCut(history.Clients, "n1")), quiet(9*s, 60*s, linkCut(history.Clients, "n2"))),
			decides(quiet(9*s, 60*s, fault(history.Impact{})), quiet(9*s, 60*s, pause)),
		},
		AutoCompaction: {decides(compacts("auto-compaction-retention=1"), compacts("snapshot-count=1"))},
		NodeFault:      {ends(12*s, pause), onlyItsNode(pause), needs(pause, cut), needs(fault(history.Impact{}), cut)},
		AnyFault:       {begins(10*s, cut), ends(12*s, cut), needs(kill, idleKill)},
		RecentFault: {
			begins(10*s, cut), ends(17*s, cut), needs(nothing, won("n2", 1, 0), paused("n3")),
			needs(paused("n1"), paused("n3"), won("n2", 1, 0)), needs(paused("n2"), paused("n3"), won("n2", 1, 0)),
			needs(cut, linkCut("n2", "n3"), won("n2", 1, 0)), needs(cut, linkCut("n1", "n3"), won("n2", 1, 0)),
			needs(won("n3", 2, 17*s), won("n3", 2, 18*s), won("n2", 1, 0), paused("n3")),
			needs(fault(history.Impact{}), idleKill, won("n2", 1, 0)),
			decides(run(cut).AnyFaultRecent(17*s, 18*s), run(cut).AnyFaultRecent(17*s+1, 18*s)),
		},
		Election: {
			begins(10*s, deposed), ends(12*s, deposed), ends(11*s, deposed, func(l *Ledger) { l.notes.Test.Speed = 2 }),
			ends(11*s, won("n2", 2, 10*s), func(l *Ledger) { observed(&l.notes.Statuses, "n1", 11*s, history.Status{Term: 2, Leader: "n2"}) }),
		},
		NearElection: {begins(8*s, deposed), ends(12*s, deposed)},
		BusyMachine: {
			ends(15*s, stalled(s/2)), needs(stalled(s/2), stalled(s/2-1)),
			needs(machine(history.Machine{LateMax: s / 2}), machine(history.Machine{LateMax: s/2 - 1})), needs(busy, nothing),
		},
		OldTombstone: {
			decides(run().TombstonesGone(0, 0, 900*s+1), run().TombstonesGone(0, 0, 900*s)),
			decides(run(clock).TombstonesGone(0, 0, 90*s+1), run(clock).TombstonesGone(0, 0, 90*s)),
			decides(run(clock).TombstonesGone(0, 12*s, 200*s), run(clock).TombstonesGone(0, 12*s+1, 200*s)),
		},
		IdleFault: {
			decides(FewIdleFaults(3, 1, 1), FewIdleFaults(2, 1, 1)), decides(FewIdleFaults(10, 5, 0), FewIdleFaults(9, 5, 0)),
			decides(FewIdleFaults(18, 2, 2), FewIdleFaults(17, 2, 2)),
		},
		IdleRound:     {decides(EnoughRounds(1, 4), EnoughRounds(1, 5)), decides(EnoughRounds(1, 1), EnoughRounds(0, 1))},
		UnreadWrite:   {decides(FewUnread(5, 10), FewUnread(6, 10))},
		RareOperation: {decides(IsRare(1, 101, true), IsRare(1, 100, true)), decides(IsRare(1, 2, false), IsRare(1, 2, true))},
		Starved: {
			begins(7*s-margin, stalled(3*s)), ends(15*s, stalled(3*s)), needs(stalled(2*s+1), stalled(2*s)),
			decides(DelaysElection(run(machine(history.Machine{LateMax: s})).notes, 4*s), DelaysElection(run(machine(history.Machine{LateMax: s})).notes, 4*s+1)),
			needs(busy, machine(history.Machine{Others: 0.25})), needs(busy, machine(history.Machine{Others: 0.26, Idle: 0.05})),
			needs(machine(history.Machine{LateP99: s/10 + 1}), machine(history.Machine{LateP99: s / 10})),
			needs(machine(history.Machine{LateMax: 2*s + 1}), machine(history.Machine{LateMax: 2 * s})),
		},
		NoCPU: {
			ends(15*s, stalled(3*s)),
			needs(cpuWait(0.5), cpuWait(0.49), busy), needs(busy, nothing, cpuWait(1)),
			decides(starves(false, waited("n1", 0.5)), starves(false, waited("n1", 0.49), waited("n2", 1), busy, cpuWait(1))),
			decides(starves(false, busy, waited("n2", 0)), starves(false, busy, waited("n1", 0))),
			decides(starves(false, lateController, waited("n1", 0)), starves(true, lateController, waited("n1", 0))),
		},
		StalledMachine: {
			needs(machine(history.Machine{LateMax: s}), machine(history.Machine{LateMax: s - 1})),
			begins(9*s-margin, stalled(s)), ends(15*s, stalled(s)), needs(stalled(s), stalled(s-1)),
		},
		OutsideFault: {
			needs(func(l *Ledger) { l.notes.Test.ExternalFaults = true }, func(l *Ledger) { l.notes.Test.Attached = true }),
			needs(func(l *Ledger) { l.notes.Interference = &history.Interference{} }, nothing),
		},
		DamagedData: {
			begins(10*s, erase), onlyItsNode(erase), needs(erase, power), needs(diskError, slowDisk),
			needs(diskError, fullDisk), needs(oneError, oneFull), ends(20*s, oneError, exited(11*s), succeeded(t, "read")),
			ends(20*s, diskError, succeeded(t, "read")), ends(20*s, erase, replace, succeeded(t, "read")),
			decides(covers(DamagedData, "n1", 30*s, erase, succeeded(t, "read")), covers(DamagedData, "n1", 30*s, diskError, succeeded(t, "read"))),
		},
		LostSyncedData: {onlyItsNode(erase), needs(erase, diskError), needs(nothing, replace, erase)},
		UnseenRemoval: {
			ends(20*s, erase, replace, trusted, succeeded(t, "read")),
			decides(
				covers(UnseenRemoval, "n2", 30*s, erase, replace, trusted, succeeded(t, "read"), cutLater(20*s)),
				covers(UnseenRemoval, "n2", 30*s, erase, replace, trusted, succeeded(t, "read"), cutLater(20*s+1)),
			),
			decides(covers(UnseenRemoval, "n2", 30*s, erase, replace, trusted), covers(UnseenRemoval, "n2", 30*s, erase, replace)),
			decides(covers(UnseenRemoval, "n2", 11*s, erase, replace, trusted), covers(UnseenRemoval, "n2", 11*s-1, erase, replace, trusted)),
			decides(covers(UnseenRemoval, "n1", 30*s, erase, replace, trusted), covers(UnseenRemoval, "n1", 30*s, erase, trusted)),
		},
		MixedVersion: {onlyItsNode(version), needs(version, upgrade), ends(20*s, version, succeeded(t, "read"))},
		ExhaustedMachine: {
			needs(nothing, fullDisk, exited(10*s, noSpace)), needs(exited(10*s, noSpace, "out of memory"), exited(10*s, noSpace), oneFull),
			decides(covers(ExhaustedMachine, "n1", 21*s, fullDisk, succeeded(t, "read"), exited(21*s, noSpace)), covers(ExhaustedMachine, "n1", 21*s, fullDisk, exited(21*s, noSpace))),
			needs(exited(10*s, "bind: address already in use"), exited(10*s, "bad WAL")), ends(s, exited(s, "out of memory")),
		},
		timerRestart: {
			decides(run(won("n1", 2, 9*s)).RestartedTimer(0, 0, 18*s, 9*s), run(won("n1", 2, 9*s)).RestartedTimer(0, 0, 18*s+1, 9*s)),
			decides(run(won("n1", 2, 9*s)).RestartedTimer(0, 0, 10*s, 9*s), run(won("n1", 2, 9*s+1)).RestartedTimer(0, 0, 10*s, 9*s)),
		},
	}
	maps.Copy(cases, crashBoundaries(t))
	maps.Copy(cases, quorumBoundaries(t))
	maps.Copy(cases, preconditionBoundaries(t))
	maps.Copy(cases, outageBoundaries())

	for _, r := range Table {
		t.Run(r.Name, func(t *testing.T) {
			require.NotEmpty(t, cases[r], "every rule has a boundary")
			for i, b := range cases[r] {
				inside, outside := b(r)
				require.True(t, inside, "just inside boundary %d", i)
				require.False(t, outside, "just outside boundary %d", i)
			}
		})
	}
}

func TestUncovered(t *testing.T) {
	var none history.Impact
	l := run(faultAt(10*s, 14*s, none), faultAt(11*s, 12*s, none), faultAt(13*s, 15*s, none), faultAt(20*s, history.Never, none))
	for _, c := range []struct{ from, to, want time.Duration }{
		{5, 9, 4}, {5, 12, 5}, {5, 17, 7}, {11, 13, 0}, {14, 16, 1}, {15, 25, 5}, {21, 25, 0},
	} {
		require.Equal(t, c.want*s, l.Uncovered(AnyFault, c.from*s, c.to*s), "from %d to %d", c.from, c.to)
	}
}

func TestAnItemCountsOnce(t *testing.T) {
	l := run(fault(history.Impact{Killed: n1}))
	require.True(t, l.Excuses(1, "n1", 9*s, 13*s, Restart, Rejoin))
	require.True(t, l.Excuses(1, "n1", 13*s, 14*s, Restart, Rejoin))
	require.True(t, l.Excuses(2, "n1", 13*s, 14*s, Restart, Rejoin))
	require.False(t, l.Excuses(3, "n2", 9*s, 13*s, Restart, Rejoin))
	require.Equal(t, map[string]int{"restart": 1, "rejoin": 1}, l.Take())
	require.Nil(t, l.Take())
}

// The node has acknowledged a grant at 20 s, so only a request that was still queued can end a lease after that.
func TestQueuedRevocationsOfADeposedLeader(t *testing.T) {
	const learned, timeout = 14*s + margin, 5*s + 2*10*s
	slow := func(l *Ledger) { l.notes.Test.Timing = &history.Timing{Election: 10 * s} }
	for gone, want := range map[time.Duration]*Rule{
		10*s - margin + timeout - 1: nil, 10*s - margin + timeout: QueuedRevoke,
		learned + timeout: QueuedRevoke, learned + timeout + 1: nil,
	} {
		e := expiry(5*s, gone, 8*s, gone-s)
		require.Equal(t, want, run(deposed, slow, succeeded(t, "grant")).Explain(e), gone)
		require.Nil(t, run(deposed, slow, exited(30*s)).Explain(e), "the queue ends with its process")
		require.Nil(t, run(deposed, slow).Explain(expiry(9*s, gone, 8*s, gone-s)), "the lease was not due")
	}
}
