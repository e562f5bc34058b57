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
  time-limit: 20s
schedule:
  every: 5s
  faults:
    # Ask twice to hand over to a server that cannot answer.
    - at 500ms isolate n2 for 1500ms while n1 leads
    - {at: 800ms, for: 10ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n1], with: {to: n2}}]}}
    - {at: 1300ms, for: 10ms, leader: n1, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n1], with: {to: n2}}]}}
    # Depose the leader, and then let it lead again.
    - at 1800ms isolate n1 for 1800ms while n1 leads
    - {at: 4400ms, for: 10ms, leader: n2, fault: {family: move-leader, deeds: [{deed: move-leader, nodes: [n2], with: {to: n1}}]}}
