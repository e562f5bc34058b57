# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A transfer of the leadership never ends, so the server refuses all writes whenever it leads again.
finding: recovery/no-recovery/after-repeated-transfers
target: consul@v1.22.7
workload: register
flags:
  nodes: 3
  rate: 200
  recover-timeout: 5s
  speed: 3
  time-limit: 10s
schedule: # the run ends by making each server lead in turn
  every: 4s
  faults:
    # Ask twice to hand over to a server that the leader cannot reach.
    - at: 500ms
      for: 2500ms
      leader: n1
      fault: {family: hold, deeds: [{deed: hold, links: [{from: n1, to: n2}, {from: n2, to: n1}]}]}
    - {at: 800ms, for: 10ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n1], with: {to: n2}}]}}
    - {at: 1300ms, for: 10ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n1], with: {to: n2}}]}}
    # Depose the leader before that server answers.
    - at 1800ms hold:isolate n1 for 1200ms while n1 leads
rate: {hits: 2, tries: 5, fleet: netns, of: sumf72276020d}
