// Package target defines what a system under test implements. If a YAML file can describe your system, you need no Go;
// see docs/your-system/target-files.md.
//
// # What is required
//
// A [Target] has five methods. They may be called concurrently.
//
//	// One to four ports. The peer port comes first, and clients use "client".
//	func (Store) Ports() []string { return []string{"peer", "client"} }
//
//	// The command must stay in the foreground. Each address is a host and a port.
//	func (Store) Spec(p node.Placement) node.Spec {
//		command := []string{"mystore", "--data", p.DataDir}
//		for _, m := range p.Members {
//			if m.Name == p.Node { // the member's own entry has the addresses to listen on
//				command = append(command, "--listen-peer", m.Addr["peer"], "--listen-client", m.Addr["client"])
//			} else {
//				command = append(command, "--peer", m.Addr["peer"])
//			}
//		}
//		return node.Spec{Name: p.Node, DataDir: p.DataDir, Command: command} // it can also have Env and Files
//	}
//
//	func (Store) Can() []capability.Name { return []capability.Name{capability.KV, capability.CAS} }
//
//	// Both connect to n.Addr("client"), which may differ from the address that the member listens on.
//	func (Store) Ready(ctx context.Context, n node.Node) error
//	func (Store) Dial(ctx context.Context, n node.Node) (target.Client, error)
//
// The packages node, capability and history are in harness, next to this one.
//
// Run the target with sunder.Run, test it with package targets/targettest, and offer it on a command line with an
// [Entry].
//
// # Clients
//
// A [Client] is a connection to one member, and is used by one goroutine. Besides Close, it has the methods that its
// capabilities promise. For KV and CAS, these are:
//
//	Read(ctx context.Context, key string) (value *string, stamp history.Stamp, err error)
//	Write(ctx context.Context, key, value string) (history.Stamp, error)
//	CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error)
//
// A nil value means that the key is absent, and the stamp may be zero. Package workloads declares all such interfaces:
//
//	capability        interface of the client
//	KV, CAS           workloads.KV
//	Delete            workloads.Deleter
//	Txn, TxnRegister  workloads.Transactor or workloads.TransactingClient, and maybe workloads.RegisterTransactingClient
//	Bank              workloads.Banker
//	Counter           workloads.Counter
//	Set               workloads.SetClient
//	Await             workloads.Waiter or workloads.ValueWaiter, and maybe workloads.LocalWaiter
//	Lease             workloads.Leaser
//	MVCC              workloads.Store
//	KVTree            workloads.TreeStore
//	AccessControl     workloads.Guarded
//
// The verdict depends on two rules. First, a client never retries, because a repeated write may take effect twice and
// look like a bug of the system. Second, an error leaves the outcome of a call unknown, unless it proves that the call
// had no effect and never will. Then it wraps [ErrNotApplied], or is a [Refusal], such as
// Refusal{Reason: history.Mismatch} for a compare-and-set that found another value. When in doubt, return the plain
// error: an unknown outcome can only weaken the test, but a wrong ErrNotApplied causes a false alarm. A write that
// could not connect must wrap ErrNotApplied; [DoHTTP] does that for HTTP.
//
// # Optional interfaces
//
// The harness finds these by type assertion, so add a line such as
//
//	var _ target.StatusReporter = Store{}
//
// for each, or a wrong signature will remove the feature silently. Can must also list the capability in parentheses.
// Start with the first four. "sunder list features" shows which ones each target has. A parser gets the lines of a
// member's standard output and standard error.
//
//	State and logs
//	StatusReporter       faults that select the leader, and one leader per term (Leader)
//	ClaimParser          seeing every term, however short
//	Hasher               finding members whose states have diverged
//	TimingReporter       faults that last as long as elections do
//	PastHasher           comparing states during the run
//	PartHasher           comparing further state, such as sessions
//	VoterReporter        recording changes of the voters that the server makes itself
//	PromotionDelayer     longer limits for a new member's vote, if its settings delay that
//	LogCompactor         scenarios that force a snapshot transfer
//	OperationLocator     searches that hold a server inside its operations, and the stacks of a call that hangs
//	StorageReader        Raft's rules on disk
//	LoadParser           checking that a restarted member loaded what it had stored
//	Tappable             Raft's rules on the wire (RaftMessages)
//	StepParser           triggers and coverage goals from votes, candidacies and snapshots
//	AliasParser          node names in place of the IDs in logs
//	AlarmParser          findings from the system's own messages of corruption
//	StackDumper          the stacks of a member that hangs, if it is not a Go program
//
//	Launch
//	Builder              a program with failpoints and clocks in Go tests
//	ReadinessParser      waiting for a log line before Ready is called
//	OrderedStarter       starting members one after the other
//	DefaultsProvider     its own number of nodes, and timeouts for launch and recovery
//	PlacementReceiver    knowing all addresses outside Spec
//	Initializer          a step before the first call, such as creating a schema
//	RoleProvider         nodes of other kinds, such as a coordination service
//	StatusQuoter         the members' last answers in the error of a launch
//	MistakeReporter      ending the run at a mistake in the target's description
//	io.Closer            freeing the target's resources after a run of the command line
//
//	Limits
//	FleetRequirer        refusing fleets that cannot run the system
//	FaultExcluder        leaving out faults that the system does not promise to survive
//	SizeChecker          refusing unsupported cluster sizes
//	Adviser              a remedy in the error for a missing capability
//
//	Time
//	Accelerable          running all clocks fast (Clock)
//	Adaptive             fitting load and faults to a system of unknown speed
//	StockTimeoutSetter   the vendor's timeouts when failover is measured
//
//	Clients
//	DirectCaller         detecting a fault that did not stop its node
//	LeaderServed         clients that search for the leader
//	Sharded              clients that follow redirects by key
//	ClientLimiter        fewer clients by default
//	LockProvider         testing the system's own locks, through a Locker and its Tenure (Lock)
//	Elector              of a Locker: elections by other means than locks
//	TransientError       of a client's error: a longer wait for a member that only a timer holds back
//	ClientFlagger        flags for the processes of lock clients
//	CredentialProvider   secrets for those processes
//	CompanionHost        starting those processes from a Go test without TestMain
//
//	Operations
//	Operator             maintenance as faults (MoveLeader, Defragment, SaveSnapshot, Compact, LargeEntry, SmallEntry)
//	QuotaAlarmer         the fault quota (QuotaAlarm)
//	BallastStorer        the fault large-state (LargeState)
//	LeaderMover          letting each member lead at the end of a run
//	MembershipChanger    replacing members (ReplaceMember)
//	RequestRelay         telling requests that were only acknowledged from those with an observed effect
//	VersionReporter      clusters of mixed versions (MixVersions)
//	Upgradable           rolling upgrades and downgrades (RollVersions)
//	Restorable           checking a restored snapshot
//	Attachable           testing a cluster that is already running
//	VoterKeeper          refusing faults in such a cluster if it would remove a voter that is down
//
//	Verdict and report
//	ConsistencyReporter  judging by a weaker model than linearizability
//	MajorityServer       finding members and majorities that are stuck
//	CheckerSelector      further checkers
//	TraitReporter        legal answers that depend on the version or the settings
//	ReleaseTraits        the same for the versions that really run
//	UpstreamBugLister    attributing findings to known bugs
//	LibraryReporter      knowing the release of a library that has such bugs
//	CaveatReporter       stating what the system does not promise
//	APIReporter          bug reports that show the real requests
//	UncheckedReporter    stating what the verdict does not cover
//	SettingsReporter     listing the effective settings
//	RejectionParser      telling rejected settings from a failure of the harness
//	HazardReporter       naming dangerous settings
//	Warner               warning of a set-up that the vendor does not support
//	Namer                a name in the reports of Go tests
package target
