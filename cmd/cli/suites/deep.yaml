about: ten minutes of etcd and Consul under disk, clock and failpoint faults; --seed varies the runs
flags: {time-limit: 60s, profile: fixed, nodes: 3, rate: 200, hold: 3s}
runs:
  - target: etcd
    fleet: netns
    workload: kv
    nemesis: [power, slow-disk, disk-error, failpoint, failpoint-power]
  # Not kv: a fast clock expires its leases early.
  - target: etcd
    fleet: netns
    workload: register
    nemesis: clock
  - target: consul
    fleet: netns
    workload: register
    nemesis: [power, slow-disk, disk-error, clock]
    flags: {rest: 5s} # Consul takes seconds to elect a leader, and must serve between faults.
