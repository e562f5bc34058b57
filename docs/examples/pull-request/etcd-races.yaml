# Run this in the top directory of a checkout of etcd. Each entry provokes a race that sunder tolerates, and fails
# if the race shows far more often than in a release.
about: the tolerated races of etcd's leases are no more frequent in this working tree; five minutes
flags: {source: ., profile: fixed, nodes: 3, rate: 400}
runs:
  - name: hung-disk
    target: etcd
    workload: lease
    nemesis: slow-disk:stalled@leader=4s/1s
    flags: {time-limit: 3m}
  - name: paused-leader
    target: etcd
    workload: lease
    nemesis: pause@leader=3s/800ms
    flags: {time-limit: 1m}
