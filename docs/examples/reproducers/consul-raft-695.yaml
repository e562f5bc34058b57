# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A deposed leader that is held at a failpoint stores a write in its successor's term, and its log diverges.
finding: wire/diverged-log
target: consul@v1.22.7
workload: register
flags:
  clients: 20
  known-bugs: fail:hashicorp/raft#695
  nodes: 3
  op-timeout: 500ms
  rate: 300
  recover-timeout: 8s
  speed: 5
  time-limit: 20s
schedule:
  every: 5s
  faults:
    # Hold the leader at the start of dispatchLogs, and pause it while it is replaced.
    - at: 500ms
      for: 2800ms
      leader: n1
      fault: {family: freeze, shape: block, deeds: [{deed: stall-block, nodes: [n1], with: {block: raft.Raft.dispatchLogs~block.940a93}}]}
    - at 1700ms pause n1 for 1500ms while n1 leads
    # The delay keeps its followers from refusing it before it has sent the wrong entry.
    - at: 3s
      for: 800ms
      leader: n1
      fault: {family: delay, deeds: [{deed: delay, links: [{from: n1, to: n2}, {from: n1, to: n3}], with: {by: 300ms}}]}
rate: {hits: 4, tries: 5, fleet: netns, of: sumebf79f00c7}
