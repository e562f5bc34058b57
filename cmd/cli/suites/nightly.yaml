about: every target under every fault family, most in containers, for about 4.5 hours; use --seed to vary it each night
fleet: docker
flags: {time-limit: 90s}
runs:
  # These must find a violation. Each ends at its first one, which is usually after seconds, so a long limit costs little.
  # They come first because a time budget reserves the whole limit.
  # A member's own state lags even without a fault, so the first two may end before their first partition. They show that
  # stale reads are detected, and not that partitions work.
  - target: etcd
    nemesis: partition
    flags: {serializable: true, profile: fixed, fail-fast: true, time-limit: 10m}
    expect: invalid
  - target: consul
    nemesis: partition
    flags: {consistency: stale, nodes: 3, profile: fixed, fail-fast: true, time-limit: 10m}
    expect: invalid
  - target: etcd
    fleet: [docker, netns]
    workload: lock
    nemesis: pause@holder=4s/1s
    flags: {fencing: false, profile: fixed, fail-fast: true, time-limit: 10m}
    expect: invalid:mutex
  - target: etcd
    workload: lock
    nemesis: clock:fast@leader=8s/2s
    flags: {fencing: false, nodes: 3, profile: fixed, fail-fast: true, time-limit: 10m}
    expect: invalid:mutex
  - target: etcd
    nemesis: power@all=300ms/3s
    flags: {target-flag: unsafe-no-fsync=true, profile: fixed, fail-fast: true, time-limit: 10m,
      lesson: "etcd was told not to sync, so a power failure must lose writes. That is no bug of the server."}
    expect: invalid
  - target: raft
    nemesis: power@all=300ms/2s
    flags: {bug: skip-fsync, profile: fixed, fail-fast: true, time-limit: 10m}
    expect: invalid
  - target: raft
    nemesis: clock:slow@leader=2500ms/300ms+partition:isolate@leader=1500ms/1s
    flags: {bug: lease-read, nodes: 3, mix: "read=95,write=5", clients: 30, rate: 0, op-timeout: 250ms, profile: fixed,
      fail-fast: true, time-limit: 10m}
    expect: invalid:linear
  - target: raft
    fleet: local
    workload: lock
    nemesis: kill@all=1400ms/1s
    flags: {recipe: client-go, locks: 1, clients: 2, writes: 10000, profile: fixed, fail-fast: true, time-limit: 10m,
      lesson: "client-go's leaseTransitions is no fencing token, so this run must fail. That is no bug of the server."}
    expect: invalid:fencing
  - target: redis
    fleet: netns
    workload: [register, lock]
    nemesis: partition:isolate@leader=7s/3s
    flags: {nodes: 3, profile: fixed, fail-fast: true, time-limit: 10m,
      lesson: "Redis acknowledges writes before it replicates them, so a failover must lose some. That is no bug of the server."}
    expect: invalid
  # The first power failure loses writes. If it also damages the stream, nothing can be read, and only the end of the run
  # shows the violation. A long limit would be used up.
  - target: nats
    fleet: netns
    nemesis: power@all=300ms/12s
    flags: {nodes: 3, profile: fixed, fail-fast: true, time-limit: 60s,
      lesson: "By default, NATS acknowledges writes before it syncs them, so a power failure must lose some. That is no bug of the server."}
    expect: invalid
  # Only the final reads can show this loss, so the run has time for five partitions, each of which should cause one.
  - target: example:patroni
    fleet: auto
    nemesis: partition:isolate@leader=28s/4s # longer than a lease, which is 20 s from Patroni 3.2 on
    flags: {nodes: 3, rate: 100, clients: 6, profile: fixed, time-limit: 170s,
      lesson: "Patroni replicates asynchronously by default, so a failover must lose commits. That is no bug of the server."}
    expect: invalid:eventual

  # Raft, etcd and Consul in containers.
  - target: [raft, etcd, consul]
    nemesis: [partition, kill, pause, unplug, loss, random-faults]
    seed: [1, 2]
  - target: [raft, etcd, consul]
    nemesis: random-faults
    seed: [3, 4, 5]
    flags: {disk-faults: true}
  - target: [raft, etcd, consul]
    nemesis: [power, mix+deep, "reorder,duplicate,corrupt+kill"]
    flags: {disk-faults: true}
  - target: [raft, etcd, consul]
    nemesis: "flaky,rate,delay:jittery"
  - target: [etcd, consul]
    nemesis: partition+kill
    flags: {nodes: 3}
  - target: [etcd, consul]
    nemesis: [replace, replace+partition]
    seed: [1, 2]
  - target: "etcd@v3.5.37,v3.6.18"
    nemesis: [version, random-faults]
    seed: [1, 2]
    flags: {disk-faults: true}
  - target: etcd
    nemesis: "partition:sites+kill"
    flags: {sites: "3,2", sites-apart: 20ms}
  - target: etcd
    workload: kv
    nemesis: [failpoint, failpoint-power, "failpoint:error", quota+kill]

  # Their other workloads.
  - target: [raft, etcd, consul]
    workload: [lock, election]
    nemesis: [random-faults, "pause@holder,partition@holder=6s/1s"]
    seed: [1, 2]
    flags: {disk-faults: true}
  - target: consul
    workload: lease
    nemesis: ["partition,kill@leader=5s/1s", "loss,kill@all"]
    seed: [1, 2]
  # An isolated etcd leader may expire leases that are kept alive (docs/project/findings.md).
  - target: etcd
    workload: lease
    nemesis: ["kill@leader=5s/1s", "kill@all=5s/2s"]
    seed: [1, 2]
  - target: etcd
    workload: [kv, append, set, "bank,counter"]
    nemesis: random-faults
    seed: [1, 2]
    flags: {disk-faults: true}
  - target: consul
    workload: [append, set, wait, wr, "bank,counter"]
    nemesis: random-faults
    flags: {disk-faults: true}
  - target: raft
    workload: [append, wr, "bank,counter"]
    nemesis: random-faults
    flags: {disk-faults: true}

  # The other fleets.
  - target: raft
    fleet: local
    nemesis: [partition, kill, pause, random-faults, "flaky,rate,delay:jittery"]
  - target: raft
    fleet: local
    nemesis: mix
    flags: {latency: 20ms, nodes: 3, profile: fixed}
  - target: [raft, etcd, consul]
    fleet: netns
    nemesis: [unplug, random-faults]

  # The other targets.
  - target: zookeeper
    fleet: netns
    nemesis: [random-faults, "partition,kill"]
    seed: [1, 2]
  - target: zookeeper
    fleet: netns
    workload: [lock, election]
    nemesis: [random-faults, "pause@holder,partition@holder=6s/1s"]
    seed: [1, 2]
  - target: zookeeper
    fleet: netns
    workload: wait
    nemesis: random-faults
  - target: nats
    fleet: netns
    nemesis: random-faults
    seed: [1, 2]
    flags: {sync: always}
  - target: example:patroni
    fleet: auto
    nemesis: "partition:isolate@leader,kill@leader,pause@leader,kill@etcd.majority=28s/8s"
    flags: {nodes: 3, rate: 100, clients: 6, profile: fixed, target-flag: synchronous=true, min-rate: 5,
      time-limit: 150s}
