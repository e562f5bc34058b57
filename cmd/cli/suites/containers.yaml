about: etcd, Consul and the built-in Raft in containers, under partitions and crashes; four minutes
defaults: run
fleet: docker
runs:
  # A default run partitions the leader and crashes it, among other faults.
  - target: [raft, etcd, consul]

  # Only partitions and crashes, of any nodes.
  - target: [raft, etcd, consul]
    workload: register
    nemesis: partition,kill
    flags: {profile: fixed, nodes: 3, time-limit: 25s}

  # The test can fail: each of these answers reads from a node's own state. A run ends at its first violation.
  - target: raft
    workload: register
    nemesis: partition
    flags: {bug: stale-read, profile: fixed, nodes: 3, fail-fast: true, time-limit: 2m}
    expect: invalid:linear
  - target: etcd
    workload: register
    nemesis: partition
    flags: {serializable: true, profile: fixed, nodes: 3, fail-fast: true, time-limit: 2m}
    expect: invalid:linear
  - target: consul
    workload: register
    nemesis: partition
    flags: {consistency: stale, profile: fixed, nodes: 3, fail-fast: true, time-limit: 2m}
    expect: invalid:linear
