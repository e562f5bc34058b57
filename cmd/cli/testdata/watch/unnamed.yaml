# Run this with: sunder repeat FILE
version: 1
finding: linear/not-linearizable
target: raft
fleet: local
workload: register
flags:
  bug: cas-unchecked
  nodes: 3
  time-limit: 5s
rate: {hits: 5, tries: 5, fleet: local, of: sum6d6aaae104}
