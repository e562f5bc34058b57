package cli

// demos returns the built-in demos. They need nothing but sunder, unless their description says so.
func demos() []Demo {
	const paused = "--workload lock --nemesis pause@holder=3s/500ms --rate 400 --ttl 1s"
	// The partition outlasts a lease of 20 s, which is the least that Patroni 3.2 allows.
	const failover = "--target example:patroni --nodes 3 --clients 6 --rate 100 " +
		"--nemesis partition:isolate@leader=28s/4s --time-limit 38s --recover-timeout 30s"
	return []Demo{
		{
			Name:  "split-brain",
			About: "Bully election under a 3/2 partition: two leaders, and acknowledged writes are lost",
			Args:  "--target bully --nemesis partition:halves=4s/1s --expect invalid:leader:single,linear",
			Lesson: "Nodes presume that a silent node is dead, so each side elects a leader. Without a quorum, nothing " +
				"stops the smaller side from serving.",
		},
		{
			Name:  "quorum",
			About: "Raft under the same partitions: only one leader at a time can commit",
			Args:  "--target raft --nemesis partition:halves=4s/1s --expect valid",
			Lesson: "A leader needs a majority for each write, and any two majorities share a member. The price is that " +
				"the smaller side is unavailable.",
		},
		{
			Name:  "stale-read",
			About: "Raft that answers reads without a quorum: a deposed leader returns stale values",
			Args: "--target raft --bug read-unconfirmed --target-flag check-quorum=false --nemesis " +
				"partition:halves@leader=3s/1s --expect invalid:linear",
			Lesson: "A leader only knows that it led a moment ago. A read needs a majority too, or a lease with a " +
				"reliable clock.",
		},
		{
			Name:  "two-holders",
			About: "a lock holder is paused for longer than the TTL: two clients hold the lock, and both write",
			Args:  paused + " --fencing=false --expect invalid:mutex",
			Lesson: "The store is correct, but mutual exclusion still fails: a paused client cannot learn that its lock " +
				"has expired. No lock with a TTL can prevent that.",
		},
		{
			Name:  "fencing",
			About: "the same pause, but the resource checks fencing tokens: the late write is rejected",
			Args:  paused + " --fencing --expect valid",
			Lesson: "Each holder gets a higher token than the previous one. A resource that remembers the highest token " +
				"rejects the writes of all earlier holders.",
		},
		{
			Name:  "etcd-lock",
			About: "the same pause with etcd's own client and lock (builds etcd once, or uses an image)",
			Args:  "--target etcd --workload lock --nemesis pause@holder=4s/1s --fencing=false --expect invalid:mutex",
			Lesson: "etcd documents this: its lock is safe only if the revision of the lock's key serves as a fencing " +
				"token, or as a condition of the transaction that writes.",
		},
		{
			Name: "redis-lock",
			About: "Redis with Sentinel and an isolated primary: two primaries, and two holders of one lock (needs " +
				"redis-server and redis-sentinel)",
			Args: "--target redis --nodes 3 --workload lock --nemesis partition:isolate@leader=7s/3s --fencing=false " +
				"--time-limit 25s --expect invalid:mutex,leader:single",
			Lesson: "A primary that acknowledges writes before replicating them loses them in a failover. That includes " +
				"locks, and the fencing tokens that should protect them.",
		},
		{
			Name: "patroni-async",
			About: "PostgreSQL with Patroni and an isolated primary: the failover loses commits (needs Patroni, " +
				"PostgreSQL and etcd)",
			Args: failover + " --expect invalid:eventual",
			Lesson: "The election in etcd is correct, but the old primary accepts commits until it notices that its " +
				"lease is lost. With asynchronous replication no standby has them, and the failover discards them.",
		},
		{
			Name:  "patroni-sync",
			About: "the same failover in Patroni's strict synchronous mode: no acknowledged commit is lost",
			Args:  failover + " --target-flag synchronous=true --expect valid",
			Lesson: "A commit waits for a standby, and only that standby may be promoted. The isolated primary " +
				"therefore acknowledges nothing. The price is that writes stop while no standby is available.",
		},
	}
}
