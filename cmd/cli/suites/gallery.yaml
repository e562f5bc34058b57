# The runs are in the order of the pictures in docs/start/reports.md#gallery.
about: one example of each kind of violation
flags: {profile: fixed, time-limit: 15s}
runs:
  - workload: register
    nemesis: power@all=300ms/2s
    seed: 2
    flags: {bug: skip-fsync}
    expect: invalid
  - target: bully
    workload: register
    nemesis: partition:halves=4s/1s
    expect: invalid
  - workload: register
    nemesis: partition:halves
    seed: 3
    flags: {bug: quorum-minus-one}
    expect: invalid
  - workload: register
    nemesis: partition:isolate@leader=600ms/200ms
    flags: {bug: ack-on-step-down, mix: "read=90,write=10"}
    expect: invalid
  - workload: lock
    nemesis: pause@holder=3s/500ms
    flags: {ttl: 1s, rate: 400, fencing: false}
    expect: invalid
  # The holder must lose its lease before it is done with it, and be the first to take it again. So tenures are long,
  # there is one rival, and the outage is between two thirds of the TTL and the TTL. A paused node would still get the
  # holder's release.
  - workload: lock
    nemesis: kill@all=1400ms/1s
    flags: {recipe: client-go, locks: 1, clients: 2, writes: 10000, time-limit: 60s, fail-fast: true}
    expect: invalid
  - workload: register
    nemesis: none
    flags: {bug: cas-compares-early, mix: "read=20,cas=80", keys: 2}
    expect: invalid
  # The partition must begin after a follower has a write, and before the leader knows that. Latency widens this gap.
  - workload: register
    nemesis: partition:isolate@leader=1s/500ms
    flags: {bug: no-on-step-down, latency: 20ms, time-limit: 60s, fail-fast: true}
    expect: invalid
  - target: etcd
    workload: kv
    nemesis: random-faults
    flags: {bug: etcd-lease-without-key}
    expect: invalid
  - workload: append
    nemesis: pause@minority=500ms/500ms
    flags: {bug: apply-twice, latency: 20ms, clients: 20, rate: 0}
    expect: invalid
  - workload: register
    nemesis: partition
    flags: {bug: stale-read}
    expect: invalid
  - target: etcd@v3.5.7
    workload: kv
    nemesis: random-faults
    seed: 13
    flags: {profile: swarm, time-limit: 60s, known-bugs: tolerate}
    expect: invalid
  - target: etcd
    workload: lease
    nemesis: pause@leader=3s/800ms
    flags: {nodes: 3, time-limit: 30s}
    expect: invalid
  - target: etcd
    workload: register
    nemesis: power@all=300ms/3s
    seed: 2
    flags: {target-flag: unsafe-no-fsync=true, time-limit: 20s}
    expect: invalid
