# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A new leader is held at a failpoint until it is deposed, and then revokes all leases as a follower.
finding: lease/broken-lease/early-expiry-in-handover
target: etcd@v3.7.5
workload: lease
flags:
  known-bugs: fail:etcd/late-promotion
  nodes: 3
  time-limit: 12s
schedule: # it does not repeat, because the next election stops those timers
  faults:
    # Hold n2 before it promotes its lessor.
    - at: 1s
      for: 1500ms
      leader: n1
      fault:
        family: freeze
        deeds:
          - deed: freeze
            nodes: [n2]
            with: {goroutines: 1, during: take-leadership, delay: 1s, caught: {n2: [lease.lessor.Promote~le.mu.Lock]}}
    # Meanwhile, make it the leader, and then n3.
    - {at: 1300ms, for: 10ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n1], with: {to: n2}}]}}
    - {at: 1800ms, for: 10ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n2], with: {to: n3}}]}}
rate: {hits: 5, tries: 5, fleet: netns, of: sum3e68e21ef9}
