# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A starting server sets a field of its rate limiter without a lock, while a request reads it.
finding: log/panic/warning-data-race/rate-handler-allow-and-rate-handler-register
target: consul@v1.22.7+race
nemesis: random-faults
flags:
  known-bugs: fail:consul/rate-handler-race
needs: [race-detector]
rate: {hits: 1, tries: 3, fleet: netns, of: sumd045cd507a, avoided: [consul/late-confirmation, "hashicorp/raft#695", "hashicorp/raft#696"]}
