about: etcd, Consul and the built-in Raft in containers, under partitions, crashes and power failures
findings: findings.yaml
fleet: docker
runs:
  - name: default
    target: [etcd@v3.7.5, consul@v1.22.7, raft]
    seed: [1, 2, 3]
    flags: {disk-faults: true, time-limit: 3m}
  - name: upgrade
    target: etcd@v3.6.16,v3.7.5
    nemesis: upgrade=1s/10s+partition,kill@one
    flags: {nodes: 3, time-limit: 1m}

  # Two controls, which must fail. Each ends at its violation, usually within seconds.
  - name: control/stale-read
    target: etcd@v3.7.5
    workload: register
    nemesis: partition
    flags: {serializable: true, profile: fixed, nodes: 3, fail-fast-on: linear, time-limit: 2m}
    expect: invalid:linear
  - name: control/two-leaders
    target: raft
    workload: register
    nemesis: partition:isolate@majority
    flags: {bug: quorum-minus-one, profile: fixed, nodes: 3, fail-fast-on: leader, time-limit: 2m}
    expect: finds:leader/double-leader
