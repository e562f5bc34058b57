version: 1
about: The connections of a leader are refused for longer than a lease lasts.
finding: lease/broken-lease/early-expiry
target: etcd@v3.6.16+bugs
workload: lease
nemesis: refuse:isolate@leader=4s/500ms
flags: {bug: etcd-unreachable-is-active, nodes: 3, clients: 20, op-timeout: 300ms, rate: 2000, speed: 4, time-limit: 20s}
