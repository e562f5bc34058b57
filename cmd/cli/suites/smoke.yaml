about: a ten-minute check that sunder works on this machine; --only local needs no containers
flags: {time-limit: 15s, profile: fixed}
runs:
  - fleet: local
    nemesis: random-faults
    flags: {profile: swarm}
  - fleet: local
    nemesis: [partition, "kill,pause", mix]
  - fleet: local
    nemesis: none
    flags: {bug: stale-read, time-limit: 5s}
    expect: invalid
  - fleet: local
    nemesis: kill@all=500ms/500ms
    flags: {bug: ack-before-fsync, time-limit: 20s}
    expect: invalid
  - target: etcd
    fleet: netns
    nemesis: random-faults
    flags: {profile: swarm, time-limit: 20s}
  - target: etcd
    fleet: netns
    nemesis: partition
    flags: {serializable: true, nodes: 3, time-limit: 20s}
    expect: invalid
  - target: [raft, etcd, consul]
    fleet: docker
    nemesis: mix
    flags: {nodes: 3, time-limit: 20s}
  - target: etcd
    fleet: docker
    nemesis: partition
    flags: {serializable: true, time-limit: 20s}
    expect: invalid
  - fleet: local
    workload: lock
    nemesis: pause@holder=3s/500ms
    flags: {rate: 400, ttl: 1s, fencing: false}
    expect: invalid:mutex
  - fleet: local
    workload: election
    nemesis: pause@holder,kill@leader
    flags: {rate: 400, ttl: 1s, time-limit: 20s}
  - target: bully
    fleet: local
    nemesis: partition:halves=4s/1s
    flags: {lesson: "The Bully algorithm has no quorum, so a partition must give two leaders. That is no bug of the server."}
    expect: invalid:leader:single,linear
  - target: etcd
    fleet: netns
    workload: kv
    nemesis: partition,power
    flags: {time-limit: 20s}
