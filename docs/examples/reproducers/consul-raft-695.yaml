# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A deposed leader that is held at a failpoint stores a write in its successor's term, and its log diverges.
finding: wire/diverged-log
target: consul@v1.21.0
workload: register
nemesis: random-faults
flags:
  known-bugs: fail:hashicorp/raft#695
  nodes: 3
  speed: 5
  time-limit: 5m
rate: {hits: 1, tries: 1, fleet: netns, of: sum87b0084ab8, avoided: [consul/late-confirmation, "hashicorp/raft#696"]}
