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
		Name: "restart", windows: Restarts,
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
		Period:   "until 1 s after it reports a leader, and at most 5 s after the restart",
		Why:      "A node forwards stale reads until it has heard from a leader, and then answers them itself.",
	})
	ErasedDisk = rule(Rule{
		Name: "erased-disk", windows: erasedDisks,
		Checkers: []string{"monotonic", "wire", "stored"},
		Event:    "a fault erases synced data, or replaces a member",
		Anomaly:  "a term, a vote or an entry is forgotten",
		Node:     "that node",
		Period:   "between the two observations; after a loss of the tap, until the second is noted",
		Why:      "Raft assumes that synced data survives.",
	})
	ErasedVoter = rule(Rule{
		Name: "erased-voter", windows: erasedVoters,
		Checkers: []string{"stored"},
		Event:    "a fault erases synced data",
		Anomaly:  "an election lacks a quorum, or a disk cannot be read",
		Node:     "that node; for a disk, not if the member was replaced",
		Period:   "the rest of the run",
		Why:      "The node's votes are gone.",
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
		Anomaly: "a keep-alive or TTL response is stale: it was right at some time since the old or the new leader " +
			"last showed that it was up to date",
		Node: "any",
		Period: "until the new leader reports its term, and the called node or the old leader has learned of it " +
			"or the old leader has ended, with 0.5 s on both sides",
		Why: "A node that believes it leads answers from memory, without a quorum.",
	})
	NewLeader = rule(Rule{
		Name: "new-leader", windows: newLeaders,
		Checkers: []string{"lease"},
		Event:    "an election",
		Anomaly:  "a keep-alive is refused for a lease that the leader has not shown to have applied",
		Node:     "any",
		Period:   "until a later grant is acknowledged",
		Why:      "The leader may still be applying its log.",
	})
	timerRestart = rule(Rule{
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
		Event:    "a clock fault of a node that leads meanwhile, or of any if the leader is unknown",
		Anomaly:  "a lease expires early, or has too much time left",
		Node:     "any",
		Period:   "a lease that was granted before the heal; for an expiry, only if its TTL overlaps the fault",
		Why:      "The leader's clock times a lease.",
	})
)

// Watches and waits.
var (
	watchStart = rule(Rule{
		Name:     "watch-start",
		Checkers: []string{"watch"},
		Event:    "a watch is created",
		Anomaly:  "an event lacks its previous value",
		Node:     "that node",
		Period:   "100 revisions, or until an event has one",
		Why:      "etcd starts a watch before it records the request for previous values.",
	})
	quietConnection = rule(Rule{
		Name: "quiet-connection", windows: quietConnections,
		Checkers: []string{"watch", "wakeup"},
		Event:    "a fault of a node or of its links to clients, or maintenance",
		Anomaly:  "an open watch, or a wait for the node's own state, hears of no change",
		Node:     "that node; any, during maintenance that names none",
		Period: "until the heal; after a kill or a fault of the clients' network, the rest of a watch that is open " +
			"until then or as long again",
		Why: "TCP's backoff can keep a connection quiet for as long as it was cut, and a lost reset for good.",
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
		Checkers: []string{"wakeup", "tree"},
		Event:    "a fault of a node, or of its links to clients",
		Anomaly:  "a wait that the server times is not woken, or a lock-delay has the wrong length",
		Node:     "the leader or, for a wait, the called node",
		Period:   "until the heal",
		Why:      "That node has the timer. Other faults only delay its answer.",
	})
	AnyFault = rule(Rule{
		Name: "any-fault", windows: anyFaults,
		Checkers: []string{"wakeup", "tree"},
		Event:    "any fault",
		Anomaly:  "a wait that the client times is not woken, or a lock-delay of an unknown leader has the wrong length",
		Node:     "any",
		Period:   "until the heal",
		Why:      "The notification, or the end of the session, may be delayed on any link.",
	})
	RecentFault = rule(Rule{
		Name: "recent-fault", windows: recentFaults,
		Checkers: []string{"wakeup", "tree", "wire"},
		Event:    "a fault of a node, of a leader, or of a link between the two",
		Anomaly:  "a wait misses a change that its node has not shown, or a follower is sent no entries",
		Node:     "that node; any, after any fault, if the leader is unknown or the client times the wait",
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
		Period:   "the whole run or, for a stall, until 5 s after it",
		Why:      "The server may not have run. The answer must still be linearizable.",
	})
	OldTombstone = rule(Rule{
		Name:     "old-tombstone",
		Checkers: []string{"tree"},
		Event:    "a tree of keys is 15 minutes old on the members' clocks, or 90 s with a clock fault or an external one",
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
	IdleRound = rule(Rule{
		Name:     "idle-round",
		Checkers: []string{"progress"},
		Event:    "a step of a reproducer does not act in one of its rounds",
		Anomaly:  "the fault is not confirmed",
		Node:     "any",
		Period:   "any round, if that step has its full effect in a quarter of them",
		Why:      "A step that waits for an event or a failpoint misses some rounds, also where it shows the bug.",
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
		Period: "the whole run or, for one late timer, until 5 s after it",
		Why:    "The machine may be the cause.",
	})
	NoCPU = rule(Rule{
		Name: "no-cpu", Effect: Undecided, windows: noCPU,
		Checkers: []string{"recovery", "upgrade", "eventual", "watch", "wakeup"},
		Event: "the machine is starved, and a node may have waited for a CPU half of the time, or sunder's timers " +
			"are often late, or once by half of --recover-timeout",
		Anomaly: "a recovery, an upgrade, convergence or a notification never comes",
		Node: "any; for a stuck member, only one that itself waited half of the time; not one that answered in 6 of 10 " +
			"equal parts of the delay (with writes, if its reads are stuck), or began a round of an election in them; " +
			"not one that kept answering its status or writing its log after the last heal, while others took writes",
		Period: "that of starved, or the time in which the member is stuck",
		Why:    "The nodes or the clients may not have run.",
	})
	StalledMachine = rule(Rule{
		Name: "stalled-machine", Effect: Undecided, windows: stalledMachine,
		Checkers: []string{"wakeup", "watch"},
		Event:    "one of sunder's timers is 1 s late",
		Anomaly:  "a wait is not woken, or a watch is silent",
		Node:     "any; for a watch, not one that answered in 6 of 10 equal parts of the delay",
		Period:   "until 5 s after it",
		Why:      "A store has only that long to notify a client.",
	})
	OutsideFault = rule(Rule{
		Name: "outside-fault", Effect: Undecided, windows: outsideFaults,
		Checkers: []string{"recovery", "upgrade"},
		Event:    "the run loses control of its nodes, or its faults are external",
		Anomaly:  "the cluster does not recover, or does not complete an upgrade",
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
		Period:   "until the member has started and served again; after erased data, for good unless it was replaced",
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
	UnseenRemoval = rule(Rule{
		Name: "unseen-removal", Effect: Undecided, windows: unseenRemovals,
		Checkers: []string{"all"},
		Event:    "a member is replaced, and no log shows its removal, which was only acknowledged",
		Anomaly:  "any violation",
		Node:     "any",
		Period:   "until the new member serves, or the rest of the run if another fault comes first",
		Why:      "If the removal was not committed, sunder has erased the disk of a voter.",
	})
	MixedVersion = rule(Rule{
		Name: "mixed-version", Effect: Undecided, windows: mixedVersions,
		Checkers: []string{"recovery"},
		Event:    "a fault runs another version for a while, which the upgrade under test does not",
		Anomaly:  "a member cannot start",
		Node:     "that node",
		Period:   "until the member has served again after the heal",
		Why:      "Going back to the first version may not be supported.",
	})
	ExhaustedMachine = rule(Rule{
		Name: "exhausted-machine", Effect: Undecided, windows: exhaustedMachine,
		Checkers: []string{"recovery"},
		Event:    "a member's last lines name a port in use, or a lack of space, files or memory",
		Anomaly:  "the member cannot start",
		Node:     "that node",
		Period:   "that exit; for a lack of space, not if a fault filled the disk since the member last served",
		Why:      "The machine may be the cause.",
	})
)
