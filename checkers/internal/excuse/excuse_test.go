package excuse

import (
	"encoding/json"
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

func said[T any](list *[]history.Said[T], node string, at time.Duration, what T) {
	*list = append(*list, history.Said[T]{Node: node, At: at, What: what})
}

func faultAt(from, to time.Duration, impact history.Impact) event {
	return func(l *Ledger) {
		l.notes.Faults = append(l.notes.Faults, history.Fault{Began: from, InForce: from, Healing: to, Healed: to, Confirmed: true, Took: impact})
	}
}

// fault lasts from 10 s to 12 s.
func fault(impact history.Impact) event { return faultAt(10*s, 12*s, impact) }

func won(node string, term uint64, at time.Duration) event {
	return func(l *Ledger) { said(&l.notes.Claims, node, at, history.Claim{Term: term}) }
}

func follows(node string, term uint64, at time.Duration) event {
	return func(l *Ledger) { said(&l.notes.Statuses, node, at, history.Status{Role: "follower", Term: term}) }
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
	return func(l *Ledger) { said(&l.notes.Exits, "n1", at, history.Exit{Log: log}) }
}

func alarmed(at time.Duration, line string) event {
	return func(l *Ledger) { said(&l.notes.Alarms, "n1", at, history.Alarm{What: "panic", Line: line}) }
}

func named(alias string, at time.Duration) event {
	return func(l *Ledger) { said(&l.notes.Aliases, "n1", at, history.Alias{Alias: alias}) }
}

func rejoined(l *Ledger) {
	said(&l.notes.Memberships, "", 14*s, history.Members{Nodes: []string{"n1", "n2"}})
}

func exitedEarly(l *Ledger) { said(&l.notes.EarlyExits, "n1", 10*s, history.Exit{}) }

func installed(index uint64, at time.Duration) event {
	return func(l *Ledger) {
		said(&l.notes.Told, "n1", at, history.Told{What: history.ToldInstalledSnapshot, SnapshotIndex: index})
	}
}

func saved(index uint64, at time.Duration) event {
	return func(l *Ledger) {
		said(&l.notes.Told, "n1", at, history.Told{What: history.ToldSavedSnapshot, SnapshotIndex: index})
	}
}

func snapshot(at time.Duration) event {
	return func(l *Ledger) { said(&l.notes.Told, "n1", at, history.Told{What: history.ToldInstalledSnapshot}) }
}

func acked(index uint64, at time.Duration) event {
	return func(l *Ledger) {
		said(&l.notes.Messages, "n1", at, history.Message{Type: history.MessageAck, Index: index, Sent: at})
	}
}

func answered(term uint64, at time.Duration) event {
	return func(l *Ledger) {
		said(&l.notes.Messages, "n1", at, history.Message{Type: history.MessageAck, Term: term, Asked: at, Sent: at})
	}
}

func committed(index uint64, at time.Duration) event {
	return func(l *Ledger) { said(&l.notes.Statuses, "n1", at, history.Status{Commit: index}) }
}

func sentSnapshot(index uint64, at time.Duration) event {
	return func(l *Ledger) {
		said(&l.notes.Messages, "n2", at, history.Message{Type: history.MessageSnapshot, To: "n1", Index: index, Sent: at})
	}
}

func held(from, to time.Duration) event { return faultAt(from, to, history.Impact{Frozen: n1}) }

func followsAgain(at time.Duration) event {
	return func(l *Ledger) { said(&l.notes.Told, "n1", at, history.Told{What: history.ToldFollower}) }
}

// handsOver is an attempt of n1, the only leader, that fails after a second.
func handsOver(at time.Duration) event {
	return func(l *Ledger) {
		won("n1", 1, 0)(l)
		faultAt(at, at+s, history.Impact{Transfer: true})(l)
		l.notes.Faults[0].InForce = at + s
	}
}

func trait(t history.Trait) event     { return func(l *Ledger) { l.notes.Test.Traits[t] = true } }
func tap(t history.Tap) event         { return func(l *Ledger) { said(&l.notes.Taps, "", 0, t) } }
func machine(m history.Machine) event { return func(l *Ledger) { l.notes.Machine = &m } }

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
	return func(l *Ledger) { said(&l.notes.Voters, "n1", at, history.Members{Nodes: nodes}) }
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
	return func(l *Ledger) { said(&l.notes.CPUWaits, node, 20*s, history.CPUWait{Over: 10 * s, Share: share}) }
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

// slowRenewal is the end of a lease that is due at 2 s, and whose keep-alive is in flight from 0.5 s to 2.1 s.
func slowRenewal(gone time.Duration) Expiry {
	e := expiry(2*s, gone, 0)
	e.Promise = Renewal{"n1", s / 2, 2*s + s/10}
	return e
}

func TestBoundaries(t *testing.T) {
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
		replace   = func(l *Ledger) { said(&l.notes.Memberships, "", 11*s, history.Members{Nodes: []string{"n2"}}) }
		loads     = func(l *Ledger) { l.notes.Phases = []history.Span{{Phase: history.PhaseLoad, From: 3 * s}} }
		busy      = machine(history.Machine{Others: 0.26})
		consul    = trait(history.SessionTimers)
		learned   = 14*s + margin
		alarm     = history.Said[history.Alarm]{Node: "n1"}
		high, low = history.Message{Sent: 5 * s}, history.Message{Sent: 6 * s}
		request   = history.Message{Type: history.MessageRequestVote, Term: 3, Sent: 5 * s}
		answer    = func(term uint64, asked time.Duration) history.Message {
			return history.Message{Term: term, Asked: asked}
		}
		upstream = &history.KnownBug{Ref: "db#1", Tolerated: true}
	)
	exit := func(node string, at time.Duration) history.Said[history.Exit] {
		return history.Said[history.Exit]{Node: node, At: at}
	}
	compacts := func(flag string) bool {
		may, _ := MayCompactItself(&history.Test{Target: "etcd", Options: map[string]string{"target-flag": flag}})
		return may
	}
	due, retried := expiry(5*s, 16*s, 8*s, 15*s), expiry(2*s, 24*s, 8*s, 11*s, 14*s+margin+1, 17*s, 20*s, 23*s)
	again := won("n1", 3, 18*s)
	claim := history.Said[history.Claim]{Node: "n1", What: history.Claim{Term: 2}}
	cases := map[*Rule][]boundary{
		Restart: {
			begins(10*s, kill), ends(12*s, kill), onlyItsNode(kill), needs(kill, unplug), needs(kill, pause), needs(kill, idleKill),
			ends(10*s, exited(10*s)), ends(10*s, version), begins(12*s, version),
		},
		Rejoin:     {ends(17*s, kill), needs(kill, unplug), ends(25*s, exited(10*s), succeeded(t, "read"))},
		ErasedDisk: {begins(10*s, erase), ends(12*s, erase), onlyItsNode(erase), needs(erase, power), ends(11*s, replace)},
		OwnCluster: {begins(10*s, erase), needs(erase, power), needs(nothing, replace, erase)},
		RemovedMember: {
			begins(10*s, erase, replace), ends(11*s+margin, erase, replace), needs(replace, nothing, erase),
			needs(func(l *Ledger) { l.notes.Faults[0].Confirmed = false }, nothing, erase),
		},
		ErasedVoter:  {begins(10*s, erase), needs(erase, power)},
		PowerFailure: {ends(12*s, power), onlyItsNode(power), needs(power, kill), needs(diskError, slowDisk)},
		FailedDisk:   {begins(10*s, diskError), ends(12*s, diskError), onlyItsNode(diskError), needs(diskError, slowDisk)},
		FatalError: {
			begins(10*s, oneError), ends(17*s, oneError), onlyItsNode(oneError), needs(oneFull, slowDisk),
			ends(11*s, oneError, exited(11*s)), ends(13*s+margin, oneError, faultAt(13*s, 14*s, killed)),
			begins(30*s, oneError, alarmed(30*s, "panic: write wal: input/output error")),
			ends(30*s+exitDelay, oneError, alarmed(30*s, "panic: no space left on device")),
			decides(covers(FatalError, "n1", 30*s, oneError, exited(30*s, "EIO")), covers(FatalError, "n1", 30*s, oneError, exited(30*s, "fatal"))),
			decides(covers(FatalError, "n1", 30*s, oneError, exited(30*s, "EIO")), covers(FatalError, "n1", 30*s, oneError, exited(20*s), exited(30*s, "EIO"))),
		},
		InheritedID: {
			begins(11*s, erase, replace, named("old", s)), ends(13*s-1, erase, replace, named("old", s), named("new", 13*s)),
			ends(14*s, erase, replace, named("old", s), rejoined),
			decides(covers(InheritedID, "n1", 12*s, erase, replace, named("old", s)), covers(InheritedID, "n1", 12*s, erase, replace)),
			decides(covers(InheritedID, "n1", 12*s, erase, replace, named("old", s)), covers(InheritedID, "n1", 12*s, erase, named("old", s))),
		},
		EarlyJoin: {ends(10*s, exitedEarly), onlyItsNode(exitedEarly), needs(exitedEarly, exited(10*s))},
		NoSync:    {needs(tap(history.Tap{NoSync: true}), tap(history.Tap{}))},
		UnknownVoters: {
			needs(tap(history.Tap{}), tap(history.Tap{AllVote: true})),
			needs(trait(history.ChangesVoters), nothing, tap(history.Tap{Off: "no tap"})),
		},
		UncertainQuorum: {
			decides(uncertain(21*s, onlyN2Votes(10*s), allVote(11*s)), uncertain(21*s, onlyN2Votes(10*s), allVote(11*s), succeeded(t, "write"))),
			decides(uncertain(21*s, onlyN2Votes(10*s), allVote(19*s+1), succeeded(t, "write")), uncertain(21*s, onlyN2Votes(10*s), allVote(19*s), succeeded(t, "write"))),
			decides(uncertain(21*s, onlyN2Votes(22*s)), uncertain(21*s, onlyN2Votes(22*s+1))),
			decides(uncertain(0, trait(history.ChangesVoters)), uncertain(0)),
		},
		TapLoss: {decides(run(tap(history.Tap{Lost: "gap"})).TapMissed(1), run(tap(history.Tap{Lost: "gap"})).TapMissed(0))},
		Launch:  {ends(3*s-1, loads)},
		Outage:  {begins(10*s, pause), ends(10*s, pause), onlyItsNode(pause), needs(pause, cut)},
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
		ClockFault:      {begins(10*s, clock), ends(12*s, clock), needs(clock, pause)},
		WatchStart:      {decides(run().WatchStarting(0, 7, 107), run().WatchStarting(0, 7, 108))},
		QuietConnection: {begins(10*s, pause), ends(14*s, pause), onlyItsNode(pause), needs(pause, cut)},
		AutoCompaction:  {decides(compacts("auto-compaction-retention=1"), compacts("snapshot-count=1"))},
		NodeFault:       {ends(12*s, pause), onlyItsNode(pause), needs(pause, cut), needs(fault(history.Impact{}), cut)},
		AnyFault:        {begins(10*s, cut), ends(12*s, cut), needs(kill, idleKill)},
		RecentFault:     {begins(10*s, cut), ends(17*s, cut)},
		Election: {
			begins(10*s, deposed), ends(12*s, deposed), ends(11*s, deposed, func(l *Ledger) { l.notes.Test.Speed = 2 }),
			ends(11*s, won("n2", 2, 10*s), func(l *Ledger) { said(&l.notes.Statuses, "n1", 11*s, history.Status{Term: 2, Leader: "n2"}) }),
		},
		NearElection: {begins(8*s, deposed), ends(12*s, deposed)},
		BusyMachine:  {needs(machine(history.Machine{LateMax: s / 2}), machine(history.Machine{LateMax: s/2 - 1})), needs(busy, nothing)},
		OldTombstone: {decides(run().TombstonesGone(0, 90*s+1), run().TombstonesGone(0, 90*s))},
		IdleFault: {
			decides(FewIdleFaults(3, 1, 1), FewIdleFaults(2, 1, 1)), decides(FewIdleFaults(10, 5, 0), FewIdleFaults(9, 5, 0)),
			decides(FewIdleFaults(18, 2, 2), FewIdleFaults(17, 2, 2)),
		},
		SupersededVote: {
			decides(run().VoteSuperseded("n2", 3, claim), run().VoteSuperseded("n2", 2, claim)),
			decides(run().VoteSuperseded("n2", 3, claim), run().VoteSuperseded("n1", 3, claim)),
		},
		UnreadWrite:   {decides(FewUnread(5, 10), FewUnread(6, 10))},
		RareOperation: {decides(IsRare(1, 101, true), IsRare(1, 100, true)), decides(IsRare(1, 2, false), IsRare(1, 2, true))},
		KnownBug: {
			decides(Tolerates(upstream, false), Tolerates(&history.KnownBug{Ref: "db#1"}, false)),
			decides(Tolerates(&history.KnownBug{Tolerated: true}, true), Tolerates(upstream, true)),
		},
		ToleratedPanic: {
			decides(ExitFollows(alarm, exit("n1", 3*s)), ExitFollows(alarm, exit("n1", 3*s+1))),
			decides(ExitFollows(alarm, exit("n1", 0)), ExitFollows(alarm, exit("n2", 0))),
		},
		Starved: {
			decides(DelaysElection(run(machine(history.Machine{LateMax: s})).notes, 4*s), DelaysElection(run(machine(history.Machine{LateMax: s})).notes, 4*s+1)),
			needs(busy, machine(history.Machine{Others: 0.25})), needs(busy, machine(history.Machine{Others: 0.26, Idle: 0.05})),
			needs(machine(history.Machine{LateP99: s/10 + 1}), machine(history.Machine{LateP99: s / 10})),
			needs(machine(history.Machine{LateMax: 2*s + 1}), machine(history.Machine{LateMax: 2 * s})),
		},
		NoCPU: {
			needs(cpuWait(0.5), cpuWait(0.49), busy), needs(busy, nothing, cpuWait(1)),
			decides(starves(false, waited("n1", 0.5)), starves(false, waited("n1", 0.49), waited("n2", 1), busy, cpuWait(1))),
			decides(starves(false, busy, waited("n2", 0)), starves(false, busy, waited("n1", 0))),
			decides(starves(false, lateController, waited("n1", 0)), starves(true, lateController, waited("n1", 0))),
		},
		StalledMachine: {needs(machine(history.Machine{LateMax: s}), machine(history.Machine{LateMax: s - 1}))},
		OutsideFault: {
			needs(func(l *Ledger) { l.notes.Test.ExternalFaults = true }, func(l *Ledger) { l.notes.Test.Attached = true }),
			needs(func(l *Ledger) { l.notes.Interference = &history.Interference{} }, nothing),
		},
		DamagedData: {
			begins(10*s, erase), onlyItsNode(erase), needs(erase, power), needs(diskError, slowDisk),
			needs(diskError, fullDisk), needs(oneError, oneFull), ends(20*s, oneError, exited(11*s), succeeded(t, "read")),
		},
		LostSyncedData:   {onlyItsNode(erase), needs(erase, diskError), needs(nothing, replace, erase)},
		MixedVersion:     {onlyItsNode(version), needs(version, upgrade)},
		ExhaustedMachine: {needs(exited(10*s, "bind: address already in use"), exited(10*s, "bad WAL")), ends(s, exited(s, "out of memory"))},
		DeposedRevoke: {
			explains(run(deposed, unplug).Explain(expiry(3*s, 12*s, 8*s, 11*s)), run(deposed, unplug).Explain(expiry(3*s, 12*s-1, 8*s, 11*s))),
			explains(run(deposed, cut).Explain(expiry(2*s-1, 11*s, 8*s, 10*s)), run(deposed, cut).Explain(expiry(2*s, 11*s, 8*s, 10*s))),
			explains(run(deposed, pause).Explain(expiry(2*s, 12*s, 8*s, 11*s)), run(deposed, pause).Explain(expiry(2*s, 12*s-1, 8*s, 11*s))),
			explains(run(deposed, succeeded(t, "grant")).Explain(expiry(5*s, 20*s+margin, 8*s, 20*s)), run(deposed, succeeded(t, "grant")).Explain(expiry(5*s, 20*s+margin+1, 8*s, 20*s))),
			explains(run(deposed, exited(10*s+1)).Explain(expiry(2*s, 12*s, 8*s, 11*s)), run(deposed, exited(10*s)).Explain(expiry(2*s, 12*s, 8*s, 11*s))),
			explains(run(deposed, faultAt(9*s, 13*s, history.Impact{Down: n1, Paused: n1})).Explain(due), run(deposed, faultAt(9*s, 13*s, killed)).Explain(due)),
			explains(run(deposed).Explain(expiry(learned-8*s, 16*s, 8*s, 15*s)), run(deposed).Explain(expiry(learned-8*s+1, 16*s, 8*s, 15*s))),
			explains(run(deposed).Explain(expiry(5*s, learned+7*s, 8*s, 20*s)), run(deposed).Explain(expiry(5*s, learned+7*s+1, 8*s, 20*s))),
			explains(run(deposed).Explain(due), run(deposed, consul).Explain(due)),
		},
		LatePromotion: {
			explains(run(deposed, held(0, 12*s)).Explain(expiry(20*s, 100*s, 80*s, 99*s)), run(deposed, held(0, 12*s)).Explain(expiry(20*s, 100*s, 80*s+1, 99*s))),
			explains(run(deposed, held(margin, 12*s)).Explain(expiry(20*s, 32*s, 5*s, 30*s)), run(deposed, held(margin+1, 12*s)).Explain(expiry(20*s, 32*s, 5*s, 30*s))),
			explains(run(deposed, held(0, 12*s)).Explain(expiry(20*s, 32*s, 5*s, 30*s)), run(deposed, held(0, 12*s+1)).Explain(expiry(20*s, 32*s, 5*s, 30*s))),
			explains(run(deposed, held(0, 10*s-margin)).Explain(expiry(20*s, 32*s, 5*s, 30*s)), run(deposed, held(0, 10*s-margin-1)).Explain(expiry(20*s, 32*s, 5*s, 30*s))),
			explains(run(deposed, held(0, 12*s), exited(32*s-margin)).Explain(expiry(20*s, 32*s, 5*s, 30*s)), run(deposed, held(0, 12*s), exited(32*s-margin-1)).Explain(expiry(20*s, 32*s, 5*s, 30*s))),
			explains(run(deposed, held(0, 12*s), won("n2", 3, 40*s)).Explain(expiry(20*s, 32*s, 5*s, 30*s)), run(deposed, held(0, 12*s), won("n2", 3, 20*s)).Explain(expiry(20*s, 32*s, 5*s, 30*s))),
		},
		DeposedRenewal: {
			explains(run(deposed).Explain(expiry(60*s, 70*s, learned)), run(deposed).Explain(expiry(60*s, 70*s, learned+1))),
			explains(run(deposed).Explain(expiry(60*s, 70*s-margin, 13*s)), run(deposed).Explain(expiry(60*s, 70*s-margin-1, 13*s))),
			explains(run(deposed).Explain(expiry(60*s, 70*s, 10*s+1)), run(deposed, exited(9*s)).Explain(expiry(60*s, 70*s, 10*s+1))),
		},
		RetriedExpiry: {
			explains( // at the second retry, only if a fault can have failed the first
				run(consul, handsOver(8*s), succeeded(t, "grant"), faultAt(18*s, 19*s, history.Impact{Paused: n1})).Explain(expiry(2*s, 38*s, 4*s, 37*s)),
				run(consul, handsOver(8*s), succeeded(t, "grant")).Explain(expiry(2*s, 38*s, 4*s, 37*s))),
			explains( // or if the process did not lead then
				run(consul, handsOver(8*s), succeeded(t, "grant"), succeeds("n2", 2, 12*s), succeeds("n1", 3, 25*s)).Explain(expiry(2*s, 38*s, 4*s, 37*s)),
				run(consul, handsOver(8*s), succeeded(t, "grant"), succeeds("n2", 2, 12*s), succeeds("n1", 3, 15*s)).Explain(expiry(2*s, 38*s, 4*s, 37*s))),
			explains( // by the same process after another election, but not after a restart
				run(consul, handsOver(8*s), succeeds("n2", 2, 12*s), succeeds("n1", 3, 15*s)).Explain(expiry(2*s, 18*s, 4*s, 17*s)),
				run(consul, handsOver(8*s), succeeds("n2", 2, 12*s), exited(13*s), succeeds("n1", 3, 15*s)).Explain(expiry(2*s, 18*s, 4*s, 17*s))),
			explains( // nor by one that no longer led when the timer fired
				run(consul, handsOver(8*s), succeeds("n2", 2, 8*s), succeeds("n1", 3, 15*s)).Explain(expiry(2*s, 18*s, 4*s, 17*s)),
				run(consul, handsOver(8*s), succeeds("n2", 2, s), succeeds("n1", 3, 15*s)).Explain(expiry(2*s, 18*s, 4*s, 17*s))),
			explains(run(consul, handsOver(8*s)).Explain(expiry(2*s, 18*s, 4*s, 17*s)), run(consul, handsOver(8*s), won("n2", 2, 8*s+s/5)).Explain(expiry(2*s, 18*s, 4*s, 17*s))),
			explains(run(consul, handsOver(8*s), exited(18*s)).Explain(expiry(2*s, 18*s, 4*s, 17*s)), run(consul, handsOver(8*s), exited(18*s-1)).Explain(expiry(2*s, 18*s, 4*s, 17*s))),
			explains(run(consul, handsOver(7*s)).Explain(expiry(2*s, 18*s, 4*s, 17*s)), run(consul, handsOver(7*s-1)).Explain(expiry(2*s, 18*s, 4*s, 17*s))),
			explains(run(consul, handsOver(8*s)).Explain(expiry(2*s, 18*s, 4*s, 17*s)), run(consul, handsOver(8*s)).Explain(expiry(2*s, 18*s-1, 4*s, 17*s))),
			explains(run(consul, handsOver(8*s)).Explain(expiry(2*s, 18*s, 4*s, 17*s)), run(consul, handsOver(8*s)).Explain(expiry(2*s, 18*s, 4*s, 7*s, 17*s))),
			explains(run(consul, handsOver(8*s)).Explain(expiry(2*s, 18*s, 4*s, 17*s)), run(consul, handsOver(8*s), won("n2", 2, 12*s), exited(11*s)).Explain(expiry(2*s, 18*s, 4*s, 17*s))),
			explains(run(deposed, consul, again).Explain(retried), run(deposed, consul).Explain(retried)),
			explains(run(deposed, consul, again, exited(25*s)).Explain(retried), run(deposed, consul, again, exited(16*s)).Explain(retried)),
			explains(run(deposed, consul, again).Explain(expiry(2*s, 25*s, 8*s, 24*s)), run(deposed, consul, again).Explain(expiry(2*s, 25*s+1, 8*s, 24*s))),
			explains(run(deposed, consul, again).Explain(retried), run(deposed, consul, again).Explain(expiry(2*s, 24*s, 23*s))),
		},
		ExpiryDuringRenewal: {
			explains(run().Explain(slowRenewal(2*s)), run().Explain(slowRenewal(2*s-1))),
			explains(run(won("n1", 1, 2*s)).Explain(slowRenewal(2*s)), run(won("n1", 1, 2*s-1)).Explain(slowRenewal(2*s))),
			explains(run(won("n1", 1, margin)).Explain(expiry(2*s, 2*s, 0, 2*s)), run(won("n1", 1, margin+1)).Explain(expiry(2*s, 2*s, 0, 2*s))),
			explains(run().Explain(expiry(2*s, 2*s, 0, 2*s)), run().Explain(expiry(2*s, 2*s, 0, 2*s-1))),
			explains(run().Explain(expiry(2*s, 2*s, 0, 2*s)), run().Explain(expiry(2*s, 2*s+1, 0, 2*s+1))),
			explains(run().Explain(expiry(2*s, 2*s, 0, 2*s)), run().Explain(expiry(2*s, 2*s, 0, s, 2*s))),
			explains(run().Explain(expiry(2*s, 2*s, 0, 2*s)), run(consul).Explain(expiry(2*s, 2*s, 0, 2*s))),
		},
		LateRenewal: {
			explains(run(consul, succeeded(t, "grant")).Explain(expiry(9*s, 20*s+margin, 0, 18*s)), run(consul, succeeded(t, "grant")).Explain(expiry(9*s, 20*s+margin+1, 0, 18*s))),
			explains(run(consul).Explain(expiry(2*s, 5*s, 0, 4*s)), run(consul).Explain(expiry(2*s, 5*s, 0, 4*s-1))),
			explains(run(consul).Explain(expiry(2*s, 7*s, 0, 6*s)), run(consul).Explain(expiry(2*s, 7*s, 0, 6*s+1))),
			explains(run(consul, faultAt(3*s, 7*s, killed)).Explain(expiry(2*s, 10*s, 0, 9*s)), run(consul, faultAt(3*s, 7*s-1, killed)).Explain(expiry(2*s, 10*s, 0, 9*s))),
			explains(run(consul).Explain(expiry(2*s, 5*s, 0, 4*s)), run().Explain(expiry(2*s, 5*s, 0, 4*s))),
		},
		TimerRestart: {
			decides(run(won("n1", 2, 9*s)).RestartedTimer(0, 0, 18*s, 9*s), run(won("n1", 2, 9*s)).RestartedTimer(0, 0, 18*s+1, 9*s)),
			decides(run(won("n1", 2, 9*s)).RestartedTimer(0, 0, 10*s, 9*s), run(won("n1", 2, 9*s+1)).RestartedTimer(0, 0, 10*s, 9*s)),
		},
		ReusedLeaseID: {
			decides(PredecessorDue(3*s, 10*s, 11*s), PredecessorDue(3*s-1, 10*s, 11*s)),
			decides(PredecessorDue(11*s, 10*s, 11*s), PredecessorDue(11*s+1, 10*s, 11*s)),
		},
		RestartedLeader: {
			begins(13*s, kill, won("n1", 2, 13*s)), ends(20*s, kill, won("n1", 2, 13*s), succeeded(t, "put")),
			needs(exited(s), nothing, won("n1", 2, 5*s)),
		},
		SecondSnapshot: {
			begins(2*s, snapshot(s), snapshot(2*s)), needs(nothing, exited(2*s), snapshot(s), snapshot(3*s)),
			begins(3*s, installed(9, s), installed(9, 2*s), installed(12, 3*s)),
		},
		OlderSnapshot: {
			begins(2*s, installed(9, s), saved(5, 2*s)), ends(3*s, installed(9, s), saved(5, 2*s), saved(12, 3*s)),
			needs(saved(8, 2*s), saved(9, 2*s), installed(9, s)), needs(nothing, exited(2*s), installed(9, s), saved(5, 6*s)),
		},
		OutdatedSnapshot: {
			ends(5*s+margin, acked(9, s), sentSnapshot(8, 2*s), snapshot(3*s), sentSnapshot(20, 4*s), snapshot(5*s)),
			needs(nothing, sentSnapshot(20, 4*s), acked(9, s), sentSnapshot(8, 2*s), snapshot(5*s)),
			begins(2*s, acked(9, s), sentSnapshot(8, 2*s), snapshot(3*s)), ends(4*s, acked(9, s), sentSnapshot(8, 2*s), snapshot(3*s), exited(4*s)),
			needs(acked(9, s), acked(8, s), sentSnapshot(8, 2*s), snapshot(3*s)), needs(acked(9, 2*s), acked(9, 2*s+1), sentSnapshot(8, 2*s), snapshot(3*s)),
			needs(committed(9, s), committed(8, s), sentSnapshot(8, 2*s), snapshot(3*s)), needs(snapshot(3*s), snapshot(s), acked(9, s), sentSnapshot(8, 2*s)),
			needs(nothing, exited(2*s), acked(9, s), committed(9, s), sentSnapshot(8, 5*s), snapshot(6*s)),
		},
		RacingCandidacy: {
			decides(run(followsAgain(5*s), answered(3, 5*s+s/10)).CandidacyRaced("n1", request, answer(2, 6*s), s), run(followsAgain(5*s), answered(3, 5*s+s/10+1)).CandidacyRaced("n1", request, answer(2, 6*s), s)),
			decides(run(followsAgain(5*s), answered(3, 6*s)).CandidacyRaced("n1", request, answer(2, 6*s), s), run(followsAgain(5*s), answered(3, 6*s-1)).CandidacyRaced("n1", request, answer(2, 6*s), s)),
			decides(run(followsAgain(5*s+s/10)).CandidacyRaced("n1", request, answer(2, 6*s), s), run(followsAgain(5*s+s/10+1)).CandidacyRaced("n1", request, answer(2, 6*s), s)),
			decides(run(followsAgain(5*s)).CandidacyRaced("n1", request, answer(2, 6*s), s), run(followsAgain(5*s)).CandidacyRaced("n2", request, answer(2, 6*s), s)),
			decides(run().CandidacyRaced("n1", request, answer(2, 5*s+s/10), s), run().CandidacyRaced("n1", request, answer(2, 5*s+s/10+1), s)),
			decides(run().CandidacyRaced("n1", request, answer(2, 5*s), 5*s), run().CandidacyRaced("n1", request, answer(2, 5*s), 5*s+1)),
			decides(run().CandidacyRaced("n1", request, answer(2, 5*s), s), run().CandidacyRaced("n1", request, answer(1, 5*s), s)),
			decides(run().CandidacyRaced("n1", request, answer(2, 5*s), s), run().CandidacyRaced("n1", history.Message{Term: 3, Sent: 5 * s}, answer(2, 5*s), s)),
		},
		MissingVoter: {
			begins(10*s, fault(history.Impact{Erased: n1})),
			needs(fault(history.Impact{Stopped: n1}), fault(history.Impact{Killed: n1})),
		},
		RacingHeartbeat: {
			decides(raced(run(), high, low, high.Sent+3*s, s), raced(run(), high, low, high.Sent+3*s+1, s)),
			decides(raced(run(faultAt(6*s, 59*s, history.Impact{Frozen: n1})), high, low, 60*s, s),
				raced(run(faultAt(6*s, 59*s, history.Impact{Clock: n1})), high, low, 60*s, s)),
			decides(raced(run(), high, low, 5*s+1, s), raced(run(), high, low, 5*s, s)),
			decides(raced(run(), high, low, 6*s, 6*s), raced(run(), high, low, 6*s, 6*s+1)),
			decides(raced(run(), high, low, 6*s, s), raced(run(), high, history.Message{Sent: 6 * s, Started: 1}, 6*s, s)),
		},
	}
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
		10*s - margin + timeout - 1: nil, 10*s - margin + timeout: DeposedRevoke,
		learned + timeout: DeposedRevoke, learned + timeout + 1: nil,
	} {
		e := expiry(5*s, gone, 8*s, gone-s)
		require.Equal(t, want, run(deposed, slow, succeeded(t, "grant")).Explain(e), gone)
		require.Nil(t, run(deposed, slow, exited(30*s)).Explain(e), "the queue ends with its process")
		require.Nil(t, run(deposed, slow).Explain(expiry(9*s, gone, 8*s, gone-s)), "the lease was not due")
	}
}
