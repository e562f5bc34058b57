# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A deposed leader takes an old answer for the confirmation of a later consistent read.
finding: linear/stale-read/after-late-answers
target: consul@v1.22.7
workload: register
flags:
  clients: 40
  nodes: 3
  rate: 2000
  time-limit: 30s
schedule:
  every: 4s
  faults:
    # Answers reach the leader late, but within its lease.
    - at: 1s
      for: 2s
      leader: n1
      fault:
        family: delay
        deeds: [{deed: delay, links: [{from: n2, to: n1}, {from: n3, to: n1}], with: {by: 200ms}}]
    # Its successor commits while some of them are on their way.
    - {at: 2s, for: 100ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n1], with: {to: n2}}]}}
rate: {hits: 5, tries: 5, fleet: netns, of: sume890df1661}
