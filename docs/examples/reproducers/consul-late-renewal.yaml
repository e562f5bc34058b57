# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A leader whose disk hangs renews a session although it has proposed the session's destruction.
finding: lease/broken-lease/early-expiry-after-late-renewal
target: consul@v1.22.7
workload: lease
nemesis: slow-disk:stalled@leader=6s/2s
flags:
  clients: 30
  known-bugs: fail:consul/late-renewal
  nodes: 3
  time-limit: 90s
rate: {hits: 3, tries: 3, fleet: netns, of: sume9c2b768eb}
