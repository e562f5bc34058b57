# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: Clients delete all keys during a slow compaction, and the periodic check of hashes raises a false alarm.
finding: log/panic/same-compact-revision-then-hashes-must-match
target: etcd@v3.7.5
workload: kv
flags:
  clients: 6
  keys: 1
  nodes: 3
  rate: 500
  target-flag: corrupt-check-time=100ms,compaction-batch-limit=1,compaction-sleep-interval=10ms
  time-limit: 10s
schedule:
  every: 1s
  faults:
    - at 500ms compact n1 for 100ms
rate: {hits: 5, tries: 5, fleet: netns, of: sumee5331c288, avoided: ["etcd#22376"]}
