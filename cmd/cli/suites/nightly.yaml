about: every target under every fault family, for more than four hours; use --seed to vary it each night
defaults: run
flags: {time-limit: 90s}
runs:
  - fleet: local
    nemesis: [partition, kill, pause, watch]
    seed: [1, 2, 3]
  - fleet: local
    nemesis: mix
    flags: {latency: 20ms, nodes: 3, profile: fixed}
  - target: [raft, etcd, consul]
    fleet: docker
    nemesis: [partition, kill, pause, unplug, loss, watch]
    seed: [1, 2]
  - target: [raft, etcd, consul]
    fleet: docker
    nemesis: watch
    flags: {disk-faults: true}
  - target: [raft, etcd, consul]
    fleet: netns
    nemesis: [unplug, watch]
    seed: [1, 2]
  - target: raft
    fleet: [local, netns]
    nemesis: "flaky,rate,delay:jittery"
  - target: [raft, etcd, consul]
    fleet: netns
    nemesis: "reorder,duplicate,corrupt+kill"
  - target: [etcd, consul]
    fleet: netns
    nemesis: [replace, replace+partition]
    seed: [1, 2]
  - target: "etcd@v3.5.35,v3.6.16"
    fleet: netns
    nemesis: [version, watch]
    seed: [1, 2]
  - target: etcd
    fleet: netns
    nemesis: "partition:sites+kill"
    flags: {sites: "3,2", sites-apart: 20ms}
  - target: [etcd, consul]
    fleet: docker
    nemesis: partition+kill
    flags: {nodes: 3}
  - target: etcd
    fleet: docker
    nemesis: partition
    flags: {serializable: true, profile: fixed}
    expect: invalid
  - target: consul
    fleet: docker
    nemesis: partition
    flags: {consistency: stale, nodes: 3, profile: fixed}
    expect: invalid
  - target: zookeeper
    fleet: netns
    nemesis: [watch, "partition,kill"]
    seed: [1, 2]
  - target: [raft, etcd, consul, zookeeper]
    fleet: netns
    workload: [lock, election]
    nemesis: [watch, "pause@holder,partition@holder=6s/1s"]
    seed: [1, 2]
  - target: consul
    fleet: netns
    workload: lease
    nemesis: ["partition,kill@leader=5s/1s", "loss,kill@all"]
    seed: [1, 2]
  # An isolated etcd leader may expire leases that are kept alive (docs/project/findings.md).
  - target: etcd
    fleet: netns
    workload: lease
    nemesis: ["kill@leader=5s/1s", "kill@all=5s/2s"]
    seed: [1, 2]
  - target: etcd
    fleet: [netns, docker]
    workload: lock
    nemesis: pause@holder=4s/1s
    flags: {fencing: false, profile: fixed}
    expect: invalid:mutex
  - target: raft
    fleet: local
    workload: lock
    nemesis: kill@all=1400ms/1s
    flags: {recipe: client-go, locks: 1, clients: 2, writes: 10000, profile: fixed}
    expect: invalid:fencing
  - target: redis
    fleet: netns
    workload: [register, lock]
    nemesis: partition:isolate@leader=7s/3s
    flags: {nodes: 3, profile: fixed}
    expect: invalid
  - target: example:patroni
    nemesis: partition:isolate@leader=28s/4s # longer than a lease, which is 20 s from Patroni 3.2 on
    flags: {nodes: 3, rate: 100, clients: 6, profile: fixed}
    expect: invalid:eventual
  - target: example:patroni
    nemesis: "partition:isolate@leader,kill@leader,pause@leader,kill@etcd.majority=28s/8s"
    flags: {nodes: 3, rate: 100, clients: 6, profile: fixed, target-flag: synchronous=true, min-rate: 5,
      time-limit: 150s}
  - target: etcd
    fleet: netns
    workload: [kv, append, set, "bank,counter"]
    nemesis: watch
    seed: [1, 2]
  - target: consul
    fleet: netns
    workload: [append, set, wait, wr, "bank,counter"]
    nemesis: watch
  - target: zookeeper
    fleet: netns
    workload: wait
    nemesis: watch
  - target: raft
    fleet: netns
    workload: [append, wr, "bank,counter"]
    nemesis: watch
  - target: [raft, etcd, consul]
    fleet: netns
    nemesis: [power, mix+deep]
  - target: etcd
    fleet: netns
    workload: kv
    nemesis: [failpoint, failpoint-power, "failpoint:error", quota+kill]
  - target: etcd
    fleet: netns
    nemesis: power@all=300ms/3s
    flags: {target-flag: unsafe-no-fsync=true, profile: fixed}
    expect: invalid
  - target: raft
    fleet: netns
    nemesis: power@all=300ms/2s
    flags: {bug: skip-fsync, profile: fixed}
    expect: invalid
  - target: nats
    fleet: netns
    nemesis: watch
    seed: [1, 2]
    flags: {sync: always}
  - target: nats
    fleet: netns
    nemesis: power@all=300ms/12s
    flags: {nodes: 3, profile: fixed}
    expect: invalid  # By linear, or by recovery if the stream's remaining data is inconsistent.
  - target: raft
    fleet: netns
    nemesis: clock:slow@leader=2500ms/300ms+partition:isolate@leader=1500ms/1s
    flags: {bug: lease-read, nodes: 3, mix: "read=95,write=5", clients: 30, rate: 0, op-timeout: 250ms, profile: fixed}
    expect: invalid:linear
  - target: etcd
    fleet: netns
    workload: lock
    nemesis: clock:fast@leader=8s/2s
    flags: {fencing: false, nodes: 3, profile: fixed}
    expect: invalid:mutex
