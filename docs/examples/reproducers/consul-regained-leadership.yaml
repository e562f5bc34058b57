# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A leader that is held at a failpoint while it steps down leads again, and answers consistent reads from old state.
finding: linear/stale-read
target: consul@v1.22.7
workload: register
flags:
  clients: 40
  nodes: 3
  rate: 2000
  time-limit: 40s
schedule:
  every: 3s
  faults:
    # Hold the leader inside revokeLeadership, before it clears its flag for consistent reads.
    - at: 1s
      for: 1500ms
      leader: n1
      fault:
        family: freeze
        deeds:
          - deed: freeze
            nodes: [n1]
            with: {goroutines: 1, during: transfer-leadership, caught: {n1: [agent.consul.CAManager.getCAProvider~c.providerLock.RLock]}}
    # Meanwhile, transfer the leadership to n2, and back.
    - {at: 1100ms, for: 100ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n1], with: {to: n2}}]}}
    - {at: 1500ms, for: 100ms, leader: n2, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n2], with: {to: n1}}]}}
rate: {hits: 5, tries: 5, fleet: netns, of: sumcfbda88531}
