# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A server is killed just after it has filled a segment of its log, and cannot append until it gets a snapshot.
finding: recovery/no-recovery/member-behind
target: consul@v1.22.7
workload: register
flags:
  nodes: 3
  rate: 20
  recover-timeout: 5s
  target-flag: hcl=raft_logstore { wal { segment_size_mb=1 } }
  time-limit: 17s
schedule:
  every: 4s
  faults: # they begin late, because a valid run needs ten successful calls before its first fault
    # The slow disk widens the window after the three large entries have filled a segment.
    - {at: 2s, for: 1500ms, leader: n1, fault: {family: slow-disk, deeds: [{deed: slow-syncs, nodes: [n2], with: {by: 300ms}}]}}
    - at 2300ms large-entry n1 for 10ms while n1 leads
    - at 3100ms kill n2 for 100ms while n1 leads
rate: {hits: 5, tries: 5, fleet: netns, of: sum5c3b6fb641}
