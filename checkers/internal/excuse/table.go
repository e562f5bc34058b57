package excuse

// Table lists all rules, in the order of their declarations.
var Table []*Rule

func rule(r Rule) *Rule {
	Table = append(Table, &r)
	return &r
}

// Restarts and disks.
var (
	Restart = rule(Rule{
		Name: "restart", windows: restarts,
		Checkers: []string{"session", "sequential", "eventual", "wakeup"},
		Event:    "a kill, an exit or a change of version",
		Anomaly:  "a node is behind what it answered before",
		Node:     "that node",
		Period:   "between the two calls",
		Why:      "A new process starts from its disk, and its clients reconnect.",
	})
	Rejoin = rule(Rule{
		Name: "rejoin", windows: rejoins,
		Checkers: []string{"session", "wakeup"},
		Event:    "a restart",
		Anomaly:  "a stale read is older than an earlier one",
		Node:     "that node",
		Period:   "5 s after the restart",
		Why:      "A node forwards stale reads until it has heard from a leader, and then answers them itself.",
	})
	ErasedDisk = rule(Rule{
		Name: "erased-disk", windows: erasedDisks,
		Checkers: []string{"monotonic", "wire", "stored"},
		Event:    "a fault erases synced data, or replaces a member",
		Anomaly:  "a term, a vote or an entry is forgotten",
		Node:     "that node",
		Period:   "between the two observations; after a loss of the tap, any time before the second",
		Why:      "Raft assumes that synced data survives.",
	})
	ErasedVoter = rule(Rule{
		Name: "erased-voter", windows: erasedVoters,
		Checkers: []string{"stored"},
		Event:    "a fault erases synced data",
		Anomaly:  "an election lacks a quorum, or a disk cannot be read",
		Node:     "that node",
		Period:   "the rest of the run",
		Why:      "The node's votes are gone.",
	})
	SupersededVote = rule(Rule{
		Name:     "superseded-vote",
		Checkers: []string{"stored"},
		Event:    "a node stores a later term, and was not seen to follow the winner of an election",
		Anomaly:  "its disk has no vote in that election",
		Node:     "that node",
		Period:   "that term",
		Why: "A node may vote and learn of a later term before it syncs. It then stores only the later term, which " +
			"also keeps it from voting again. A tap that missed nothing must have seen the vote.",
	})
	OwnCluster = rule(Rule{
		Name: "own-cluster", windows: erasedMembers,
		Checkers: []string{"wire"},
		Event:    "a fault erases synced data, and does not replace the member",
		Anomaly:  "an election or a commit lacks a quorum",
		Node:     "any",
		Period:   "the rest of the run",
		Why:      "The node may have formed a cluster of its own.",
	})
	PowerFailure = rule(Rule{
		Name: "power-failure", windows: powerFailures,
		Checkers: []string{"stored"},
		Event:    "a power failure or a disk error",
		Anomaly:  "a disk has an older term or vote than at its last reading",
		Node:     "that node",
		Period:   "between the two readings",
		Why: "The first reading may include data that was not synced. Votes that won an election must still be " +
			"there.",
	})
	FailedDisk = rule(Rule{
		Name: "failed-disk", windows: failedDisks,
		Checkers: []string{"log"},
		Event:    "a disk returns errors until a kill",
		Anomaly:  "a panic, but not a data race or a memory error",
		Node:     "that node",
		Period:   "until the heal",
		Why:      "Servers stop on purpose when they cannot write.",
	})
	FatalError = rule(Rule{
		Name: "fatal-error", windows: fatalErrors,
		Checkers: []string{"log", "recovery", "progress"},
		Event:    "a single disk call fails",
		Anomaly:  "an explicit panic or a logged fatal error, and the exit that follows; not a runtime error or corruption",
		Node:     "that process",
		Period:   "until 5 s after the heal, or later if the message names the error",
		Why:      "Servers stop on purpose when they cannot write.",
	})
	InheritedID = rule(Rule{
		Name: "inherited-id", windows: inheritedIDs,
		Checkers: []string{"log"},
		Event:    "a member that logs its ID is replaced",
		Anomaly:  "an explicit panic",
		Node:     "that node",
		Period:   "from the removal until it logs a new ID, or has joined",
		Why:      "A stale member can give the newcomer the ID of its predecessor, whose log it lacks. It starts over.",
	})
	EarlyJoin = rule(Rule{
		Name: "early-join", windows: earlyJoins,
		Checkers: []string{"log"},
		Event:    "the launch starts a joining member again",
		Anomaly:  "the member calls panic",
		Node:     "that node",
		Period:   "until that start",
		Why:      "Programs stop on purpose when the cluster cannot admit them yet.",
	})
	NoSync = rule(Rule{
		Name: "no-sync", windows: noSync,
		Checkers: []string{"wire"},
		Event:    "the settings turn off syncs, or may move the log",
		Anomaly:  "an answer precedes its sync, or a restart loses state",
		Node:     "any",
		Period:   "the whole run",
		Why:      "The user has given up durability, or sunder cannot see it.",
	})
)

// Leaders and members.
var (
	UnknownVoters = rule(Rule{
		Name: "unknown-voters", windows: unknownVoters,
		Checkers: []string{"wire", "stored"},
		Event:    "the settings let the server change its voters",
		Anomaly:  "an election or a commit lacks a majority of the launched nodes",
		Node:     "any",
		Period:   "the whole run",
		Why:      "The size of a quorum is not known.",
	})
	MissingVoter = rule(Rule{
		Name: "missing-voter", windows: changedVoters,
		Checkers: []string{"wire"},
		Event:    "a member is replaced, is stopped gracefully, or loses its vote",
		Anomaly:  "exactly half of the members elect a leader or commit an entry",
		Node:     "any",
		Period:   "the rest of the run; all of it if the server changed the voters by itself",
		Why:      "Half of the members are a majority while one is not a voter.",
	})
	UncertainQuorum = rule(Rule{
		Name:     "uncertain-quorum",
		Checkers: []string{"recovery"},
		Event:    "the members or voters change, or the settings let the server change its voters",
		Anomaly:  "the survivors of a fault do not serve, and lack a majority of the old or the new list",
		Node:     "any",
		Period:   "until a survivor acknowledges a later write; with those settings, the whole run",
		Why:      "A member may not know yet that the change is committed.",
	})
	TapLoss = rule(Rule{
		Name:     "tap-loss",
		Checkers: []string{"wire"},
		Event:    "the tap reports that it missed traffic",
		Anomaly:  "a rule is broken whose proof needs every message",
		Node:     "any",
		Period:   "the rest of the run",
		Why:      "The missing vote or acknowledgement may have been sent.",
	})
	Launch = rule(Rule{
		Name: "launch", windows: launch,
		Checkers: []string{"leader"},
		Event:    "the cluster starts",
		Anomaly:  "with leader:single, two nodes lead at once",
		Node:     "any",
		Period:   "until the load begins",
		Why:      "The first node may lead until the others are up.",
	})
	Outage = rule(Rule{
		Name: "outage", windows: outages,
		Checkers: []string{"leader"},
		Event:    "a leader goes down",
		Anomaly:  "with leader:single, another node leads between two of its reports",
		Node:     "that node",
		Period:   "between the two reports",
		Why:      "It may have been elected again.",
	})
)

// Leases.
var (
	Handover = rule(Rule{
		Name: "handover", windows: handovers,
		Checkers: []string{"lease", "kv"},
		Event:    "an election",
		Anomaly:  "a keep-alive or TTL response is wrong about a lease",
		Node:     "any",
		Period: "until the new leader reports its term, and the called node or the old leader has learned of it " +
			"or the old leader has ended, with 0.5 s on both sides",
		Why: "A node that believes it leads answers from memory, without a quorum.",
	})
	NewLeader = rule(Rule{
		Name: "new-leader", windows: newLeaders,
		Checkers: []string{"lease"},
		Event:    "an election",
		Anomaly:  "a keep-alive is refused for a lease that exists",
		Node:     "any",
		Period:   "until a later grant is acknowledged",
		Why:      "The leader may still be applying its log.",
	})
	TimerRestart = rule(Rule{
		Name:     "timer-restart",
		Checkers: []string{"lease"},
		Event:    "an election after the cluster has recovered",
		Anomaly:  "a lease has not expired at the final reads",
		Node:     "any",
		Period:   "unless twice its TTL and 5 s have passed without an election",
		Why:      "Each new leader starts the timers of all leases anew.",
	})
	FastKeepAlive = rule(Rule{
		Name: "fast-keepalive", windows: fastRenewals,
		Checkers: []string{"lease", "kv"},
		Event:    "a lease is revoked while etcd's feature gate FastLeaseKeepAlive is on",
		Anomaly:  "a keep-alive still succeeds",
		Node:     "the leader",
		Period:   "until an answer of the leader shows that it applied the revocation",
		Why:      "From etcd 3.7 on, a leader that finds a lease renews it without waiting for its applied index.",
	})
	ClockFault = rule(Rule{
		Name: "clock-fault", windows: clockFaults,
		Checkers: []string{"kv"},
		Event:    "a clock fault",
		Anomaly:  "a lease expires early, or has too much time left",
		Node:     "any",
		Period:   "from the fault's start; for an expiry, only if its TTL overlaps the fault",
		Why:      "The leader's clock times a lease.",
	})
)

// Watches and waits.
var (
	WatchStart = rule(Rule{
		Name:     "watch-start",
		Checkers: []string{"watch"},
		Event:    "a watch is created",
		Anomaly:  "an event lacks its previous value",
		Node:     "that node",
		Period:   "100 revisions, or until an event has one",
		Why:      "etcd starts a watch before it records the request for previous values.",
	})
	QuietConnection = rule(Rule{
		Name: "quiet-connection", windows: quietConnections,
		Checkers: []string{"watch"},
		Event:    "a fault of a node, or of its links to clients",
		Anomaly:  "an open watch receives no more events",
		Node:     "that node",
		Period:   "the rest of a watch that is open during the fault, or within as long again",
		Why:      "TCP's backoff can keep a connection quiet for as long as it was cut.",
	})
	AutoCompaction = rule(Rule{
		Name:     "auto-compaction",
		Checkers: []string{"kv"},
		Event:    "the settings turn on automatic compaction, or are not all known",
		Anomaly:  "a revision is compacted that no client or fault compacted",
		Node:     "any",
		Period:   "the whole run",
		Why:      "The server does not report when it compacts.",
	})
	NodeFault = rule(Rule{
		Name: "node-fault", windows: nodeFaults,
		Checkers: []string{"wakeup"},
		Event:    "a fault of a node, or of its links to clients",
		Anomaly:  "a wait that the server times is not woken",
		Node:     "the called node, or the leader",
		Period:   "until the heal",
		Why:      "That node times the wait. Other faults only delay its answer.",
	})
	AnyFault = rule(Rule{
		Name: "any-fault", windows: anyFaults,
		Checkers: []string{"wakeup", "tree"},
		Event:    "any fault",
		Anomaly:  "a wait that the client times is not woken, or a lock-delay has the wrong length",
		Node:     "any",
		Period:   "until the heal",
		Why:      "The notification, or the end of the session, may be delayed on any link.",
	})
	RecentFault = rule(Rule{
		Name: "recent-fault", windows: recentFaults,
		Checkers: []string{"wakeup", "tree", "wire"},
		Event:    "any fault",
		Anomaly:  "a wait misses a change that its node has not shown, or a follower is sent no entries",
		Node:     "any",
		Period:   "until 5 s after the heal",
		Why:      "The node may not have the change yet.",
	})
	Election = rule(Rule{
		Name: "election", windows: elections,
		Checkers: []string{"wakeup"},
		Event:    "an election",
		Anomaly:  "a wait is not woken",
		Node:     "any",
		Period:   "2 s on the members' clocks, or until the called node reports the new leader",
		Why:      "The wait may have been forwarded to the old leader.",
	})
	NearElection = rule(Rule{
		Name: "near-election", windows: nearElections,
		Checkers: []string{"tree"},
		Event:    "an election",
		Anomaly:  "a blocking query times out with an old answer, or a lock-delay has the wrong length",
		Node:     "any",
		Period:   "from 2 s before it until 2 s after it",
		Why:      "Each server keeps its own queries and timers.",
	})
	BusyMachine = rule(Rule{
		Name: "busy-machine", windows: busyMachine,
		Checkers: []string{"tree"},
		Event:    "the machine is starved, or stalls for 0.5 s",
		Anomaly:  "a blocking query times out with an old answer",
		Node:     "any",
		Period:   "the whole run",
		Why:      "The server may not have run. The answer must still be linearizable.",
	})
	OldTombstone = rule(Rule{
		Name:     "old-tombstone",
		Checkers: []string{"tree"},
		Event:    "a tree of keys is 90 s old on the members' clocks",
		Anomaly:  "the index of a listing decreases",
		Node:     "any",
		Period:   "the rest of the run",
		Why:      "Consul removes old tombstones.",
	})
)

// The run.
var (
	IdleFault = rule(Rule{
		Name:     "idle-fault",
		Checkers: []string{"progress"},
		Event:    "a fault reports that it did nothing",
		Anomaly:  "the fault is not confirmed",
		Node:     "any",
		Period:   "one fault in ten, or one in three random ones, if at least three took effect",
		Why:      "A busy cluster refuses some maintenance, and a failpoint may not be reached.",
	})
	RareOperation = rule(Rule{
		Name:     "rare-operation",
		Checkers: []string{"stats"},
		Event:    "an operation has under 1 % of the calls, or is not of the first workload",
		Anomaly:  "it never succeeds during a fault or, with under 10 calls in a later workload, at all",
		Node:     "any",
		Period:   "the whole run",
		Why:      "Its few calls may all have met an outage.",
	})
	UnreadWrite = rule(Rule{
		Name:     "unread-write",
		Checkers: []string{"set", "counter", "bank"},
		Event:    "no read that must be up to date begins after an acknowledged write of its key",
		Anomaly:  "it may be lost",
		Node:     "any",
		Period:   "at most half of the writes or, in a run with stale reads, all but one",
		Why:      "Clients write until a key is retired, and the final reads are a sample.",
	})
	KnownBug = rule(Rule{
		Name:    "known-bug",
		Event:   "a finding has the signature of a tolerated bug, or is accepted",
		Anomaly: "that finding, if the checker can check everything else",
		Node:    "any",
		Period:  "the whole run",
		Why:     "A known bug must not hide new ones.",
	})
	ToleratedPanic = rule(Rule{
		Name:     "tolerated-panic",
		Checkers: []string{"recovery", "progress"},
		Event:    "a node logs a panic that is tolerated or accepted",
		Anomaly:  "the node exits",
		Node:     "that node",
		Period:   "3 s",
		Why:      "The exit is part of the same bug.",
	})
)

// These leave the verdict unknown.
var (
	Starved = rule(Rule{
		Name: "starved", Effect: Undecided, windows: starved,
		Checkers: []string{"recovery", "threshold"},
		Event: "other processes use over 25 % of the CPU with under 5 % idle, or sunder's timers are 100 ms late in " +
			"1 % of cases or 2 s late once",
		Anomaly: "a recovery is slow, a downtime is too long, or a failover is too long by up to four times the " +
			"longest delay of a timer",
		Node:   "any",
		Period: "the whole run",
		Why:    "The machine may be the cause.",
	})
	NoCPU = rule(Rule{
		Name: "no-cpu", Effect: Undecided, windows: noCPU,
		Checkers: []string{"recovery", "upgrade", "eventual", "watch", "wakeup"},
		Event: "the machine is starved, and a node may have waited for a CPU half of the time, or sunder's timers " +
			"are often late, or once by half of --recover-timeout",
		Anomaly: "a recovery, an upgrade, convergence or a notification never comes",
		Node: "any; for a stuck member, only one that itself waited half of the time; not one that answered in 6 of 10 " +
			"equal parts of the delay (with writes, if its reads are stuck), or began a round of an election in them",
		Period: "the whole run, or the time in which the member is stuck",
		Why:    "The nodes or the clients may not have run.",
	})
	StalledMachine = rule(Rule{
		Name: "stalled-machine", Effect: Undecided, windows: stalledMachine,
		Checkers: []string{"wakeup"},
		Event:    "one of sunder's timers is 1 s late",
		Anomaly:  "a wait is not woken",
		Node:     "any",
		Period:   "the whole run",
		Why:      "A store has only that long to notify a client.",
	})
	OutsideFault = rule(Rule{
		Name: "outside-fault", Effect: Undecided, windows: outsideFaults,
		Checkers: []string{"recovery"},
		Event:    "the run loses control of its nodes, or its faults are external",
		Anomaly:  "the cluster does not recover",
		Node:     "any",
		Period:   "the whole run",
		Why:      "A fault may still be active.",
	})
	DamagedData = rule(Rule{
		Name: "damaged-data", Effect: Undecided, windows: damagedData,
		Checkers: []string{"recovery"},
		Event:    "a fault erases data, or a disk returns errors other than a lack of space",
		Anomaly:  "a member cannot start",
		Node:     "that node",
		Period:   "the rest of the run or, after a single error, until the member has started again",
		Why:      "A server should refuse damaged data.",
	})
	LostSyncedData = rule(Rule{
		Name: "lost-synced-data", Effect: Undecided, windows: lostSyncedData,
		Checkers: []string{"recovery"},
		Event:    "a fault erases synced data of a node that stays a member",
		Anomaly:  "the member does not answer, write or catch up",
		Node:     "that node",
		Period:   "the rest of the run",
		Why:      "Raft does not tolerate that.",
	})
	MixedVersion = rule(Rule{
		Name: "mixed-version", Effect: Undecided, windows: mixedVersions,
		Checkers: []string{"recovery"},
		Event:    "a fault runs another version for a while, which the upgrade under test does not",
		Anomaly:  "a member cannot start",
		Node:     "that node",
		Period:   "the rest of the run",
		Why:      "Going back to the first version may not be supported.",
	})
	ExhaustedMachine = rule(Rule{
		Name: "exhausted-machine", Effect: Undecided, windows: exhaustedMachine,
		Checkers: []string{"recovery"},
		Event:    "a member's last lines name a port in use, or a lack of space, files or memory",
		Anomaly:  "the member cannot start",
		Node:     "that node",
		Period:   "that exit",
		Why:      "The machine may be the cause.",
	})
)

// These are the preconditions of known bugs.
var (
	DeposedRevoke = rule(Rule{
		Name: "deposed-revoke", Effect: Attributed,
		Checkers: []string{"lease", "kv"},
		Event: "a leader's process outlives the next election, and the lease runs out on its timer before it learns " +
			"of that",
		Anomaly: "a lease ends early (variant in-handover)",
		Node:    "any",
		Period: "from when the old leader runs and can reach a member until 0.5 s after its next grant or " +
			"revocation, and at most 7 s after the handover; and the handover again, delayed by etcd's request timeout",
		Why: "etcd's old leader asks the new one to revoke the lease. Further requests wait until lost ones time out.",
	})
	LatePromotion = rule(Rule{
		Name: "late-promotion", Effect: Attributed,
		Checkers: []string{"lease", "kv"},
		Event:    "a goroutine of an etcd member is held from when it wins an election until it has a successor",
		Anomaly:  "a lease ends early (variant in-handover)",
		Node:     "any",
		Period:   "from one TTL after both the hold and the grant, until the next election",
		Why:      "The member starts a leader's timers when it goes on, and no renewal reaches them.",
	})
	DeposedRenewal = rule(Rule{
		Name: "deposed-renewal", Effect: Attributed,
		Checkers: []string{"lease", "kv"},
		Event:    "a leader's process outlives the next election, and the lease is renewed during the handover",
		Anomaly:  "a lease ends early (variant in-handover)",
		Node:     "any",
		Period:   "from one TTL after the election",
		Why:      "The new leader does not learn of a renewal that the old one answered.",
	})
	RetriedExpiry = rule(Rule{
		Name: "retried-expiry", Effect: Attributed,
		Checkers: []string{"lease"},
		Event: "a session runs out on the timer of a Consul leader that is deposed or tries to hand over, and the same " +
			"process leads later",
		Anomaly: "a session ends early (variant on-retry)",
		Node:    "any",
		Period:  "0, 10, 30, 70, 150 or 310 s after the handover or the attempt, on the members' clocks",
		Why:     "Consul retries the expiry until it succeeds, without looking at renewals.",
	})
	LateRenewal = rule(Rule{
		Name: "late-renewal", Effect: Attributed,
		Checkers: []string{"lease"},
		Event:    "a Consul session is not renewed for twice its TTL",
		Anomaly:  "it is renewed, and still ends (variant after-late-renewal)",
		Node:     "any",
		Period:   "one TTL, not counting faults, and at most until 0.5 s after a later grant or revocation",
		Why:      "The end of the session has been proposed already.",
	})
	ExpiryDuringRenewal = rule(Rule{
		Name: "expiry-during-renewal", Effect: Attributed,
		Checkers: []string{"lease", "kv"},
		Event:    "an etcd lease falls due while a keep-alive is in flight",
		Anomaly:  "the keep-alive succeeds, and the lease still ends (variant during-renewal)",
		Node:     "any",
		Period:   "at most until 0.5 s after a later grant or revocation",
		Why:      "The leader does not check again whether the lease has expired, and its revocation is under way.",
	})
	ReusedLeaseID = rule(Rule{
		Name: "reused-lease-id", Effect: Attributed,
		Checkers: []string{"kv"},
		Event:    "a lease is due to expire, and its ID is granted again",
		Anomaly:  "the new lease ends early (variant early-expiry-of-reused-id)",
		Node:     "any",
		Period:   "from 7 s before the grant until the leader has applied it",
		Why:      "etcd revokes an expired lease by its ID alone.",
	})
	RestartedLeader = rule(Rule{
		Name: "restarted-leader", Effect: Attributed, windows: restartedLeaders,
		Checkers: []string{"log"},
		Event:    "a node restarts, and wins an election",
		Anomaly:  "a panic (variant database-ahead-of-snapshot)",
		Node:     "that node",
		Period:   "until it acknowledges a write",
		Why:      "etcd's database may be ahead of the commit index in its log.",
	})
	SecondSnapshot = rule(Rule{
		Name: "second-snapshot", Effect: Attributed, windows: secondSnapshots,
		Checkers: []string{"log"},
		Event:    "one process receives a second snapshot",
		Anomaly:  "a panic (variant received-snapshot-is-gone)",
		Node:     "that node",
		Period:   "until the process ends",
		Why:      "etcd deletes the first snapshot, which it may not have applied.",
	})
	OlderSnapshot = rule(Rule{
		Name: "older-snapshot", Effect: Attributed, windows: olderSnapshots,
		Checkers: []string{"recovery"},
		Event:    "a node saves a snapshot that is older than one that it has received",
		Anomaly:  "it cannot read its WAL at a start (variant older-snapshot-saved-last)",
		Node:     "that node",
		Period:   "until its next snapshot",
		Why:      "etcd 3.7 starts from the last snapshot in its WAL, and not from the newest.",
	})
	OutdatedSnapshot = rule(Rule{
		Name: "outdated-snapshot", Effect: Attributed, windows: outdatedSnapshots,
		Checkers: []string{"state"},
		Event:    "a node installs a snapshot that ends before an entry that it has acknowledged or committed",
		Anomaly:  "a part of its state differs (variant PART-after-outdated-snapshot)",
		Node:     "that node",
		Period:   "until its next snapshot from a leader, or until the process ends",
		Why:      "hashicorp/raft takes the snapshot's members, and does not read the later ones in its log again.",
	})
	RemovedMember = rule(Rule{
		Name: "removed-member", Effect: Attributed, windows: removals,
		Checkers: []string{"log"},
		Event:    "a fault removes a member",
		Anomaly:  "a panic (variant own-id-is-unknown)",
		Node:     "that node",
		Period:   "until its removal is recorded",
		Why:      "The member has applied its own removal, and was about to exit.",
	})
	RacingHeartbeat = rule(Rule{
		Name: "racing-heartbeat", Effect: Attributed, windows: delayedNodes,
		Checkers: []string{"wire"},
		Event:    "a process enters a term that has a leader only after it has entered a higher one",
		Anomaly:  "its term falls (variant skipped-term)",
		Node:     "that node",
		Period:   "3 s, not counting faults that delay the node or its messages",
		Why:      "hashicorp/raft handles heartbeats outside its main goroutine.",
	})
	RacingCandidacy = rule(Rule{
		Name: "racing-candidacy", Effect: Attributed,
		Checkers: []string{"wire"},
		Event:    "a process asks for votes, and the term before has a leader",
		Anomaly:  "it accepts a message of that term (variant new-candidate)",
		Node:     "that node",
		Period:   "0.1 s; if it logged by then that it follows again, until it answers in the new term",
		Why:      "hashicorp/raft stores a heartbeat's term if the node is a candidate, without comparing it again.",
	})
)
