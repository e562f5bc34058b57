# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A leader whose disk has hung revokes a lease that its successor has renewed.
finding: lease/broken-lease/early-expiry-in-handover
target: etcd@v3.7.5
workload: lease
nemesis: slow-disk:stalled@leader=4s/1s
flags:
  known-bugs: fail:etcd#15247
  nodes: 3
  rate: 400
  time-limit: 30s
rate: {hits: 1, tries: 3, fleet: netns, of: sumd2d6899dfc}
