about: a control run and a planted bug
flags: {profile: fixed, nodes: 3, time-limit: 3s, rate: 100, clients: 6, keys: 1}
runs:
  - target: raft
    fleet: [local]
    workload: register
    nemesis: pause=200ms/500ms
    seed: [1]
  - nemesis: partition:isolate=1s/300ms
    flags: {bug: stale-read}
    expect: invalid:linear
