# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A leader that resumes from a pause revokes a lease that its successor has renewed.
finding: lease/broken-lease/early-expiry-in-handover
target: etcd@v3.7.5
workload: lease
nemesis: pause@leader=3s/800ms
flags:
  known-bugs: fail:etcd#15247
  nodes: 3
  time-limit: 30s
rate: {hits: 5, tries: 5, fleet: netns, of: sum973e920e1f}
