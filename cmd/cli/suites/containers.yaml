about: etcd, Consul and the built-in Raft in containers, under partitions and crashes; four minutes
fleet: docker
runs:
  # A default run partitions the leader and crashes it, among other faults.
  - target: [raft, etcd, consul]

  # Only partitions and crashes, of any nodes.
  - target: [raft, etcd, consul]
    workload: register
    nemesis: partition,kill
    flags: {profile: fixed, nodes: 3, time-limit: 25s}

  # The test can fail: each of these controls has a violation only because of its partition, and ends there.
  # A leader that needs one follower keeps committing in a minority. The states may diverge before a client notices.
  - target: raft
    workload: register
    nemesis: partition:halves@leader
    flags: {bug: commit-by-two, profile: fixed, nodes: 5, fail-fast-on: linear, time-limit: 2m}
    expect: invalid:linear,state
  # A client that is cut off still writes after its lock has expired, and no fencing token stops it. It must hold the
  # lock for that long, so it has many writes.
  - target: [etcd, consul]
    workload: lock
    nemesis: partition:isolate@holder=8s/1s
    flags: {fencing: false, writes: 4000, profile: fixed, nodes: 3, fail-fast: true, time-limit: 3m}
    expect: invalid:mutex
