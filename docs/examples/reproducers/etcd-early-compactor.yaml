# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: The start of a member takes longer than its period of compaction, and the compactor makes it panic.
finding: log/panic/nil-dereference/etcdserver-etcdserver-processinternalraftrequestonce/etcdserver-etcdserver-compact/v3compactor-periodic-run
target: etcd@v3.7.5
workload: register
flags:
  clients: 3
  nodes: 1
  rate: 100
  speed: 5
  target-flag: auto-compaction-retention=2s
  time-limit: 8s
schedule:
  every: 1.5s
  faults:
    - at 500ms kill n1 for 11ms
    - {at: 520ms, for: 600ms, fault: {family: freeze, shape: block, deeds: [{deed: stall-block, nodes: [n1], with: {block: embed.StartEtcd~block.c6549a}}]}}
rate: {hits: 5, tries: 5, fleet: netns, of: sum4e6155c4b6}
