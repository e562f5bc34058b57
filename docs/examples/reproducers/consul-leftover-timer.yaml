# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A server that led too briefly keeps a session's timer, and ends that session when it leads again.
finding: lease/broken-lease/early-expiry-on-retry
target: consul@v1.22.7
workload: lease
flags:
  clients: 60
  known-bugs: fail:consul/leftover-timer,consul/retried-expiry # its transfers provoke both
  nodes: 3
  speed: 5
  time-limit: 42s
schedule:
  every: 8s
  faults:
    # Answers reach n2 too late for a leader's lease, so it steps down before it has committed its barrier.
    - at: 500ms
      for: 1500ms
      leader: n1
      fault:
        family: delay
        deeds: [{deed: delay, links: [{from: n1, to: n2}, {from: n3, to: n2}], with: {by: 150ms}}]
    - {at: 900ms, for: 100ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n1], with: {to: n2}}]}}
    # Its timers have fired by now. It leads again when it retries their expiries.
    - {at: 6200ms, for: 100ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n1], with: {to: n2}}]}}
rate: {hits: 2, tries: 3, fleet: netns, of: sumc3a1ec0271}
