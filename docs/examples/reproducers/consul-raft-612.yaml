# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A follower refuses a pipelined append after a disk error, and its leader never sends it another entry.
finding: recovery/no-recovery/blocked-pipeline
target: consul@v1.22.7
workload: register
flags:
  nodes: 3
  rate: 150
  recover-timeout: 5s
  time-limit: 15s
schedule:
  every: 3s
  faults:
    # Late answers keep the pipeline full, so the leader has more appends on the way when one is refused.
    - {at: 2s, for: 900ms, leader: n1, fault: {family: delay, deeds: [{deed: delay, links: [{from: n2, to: n1}], with: {by: 50ms}}]}}
    - {at: 2400ms, for: 300ms, leader: n1, fault: {family: disk-error, deeds: [{deed: fail-call, nodes: [n2], with: {error: one-write}}]}}
rate: {hits: 5, tries: 5, fleet: netns, of: sum7ba286465c}
