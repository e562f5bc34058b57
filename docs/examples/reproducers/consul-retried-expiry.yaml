# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A server that leads again retries a failed expiry, and ends a session that was renewed meanwhile.
finding: lease/broken-lease/early-expiry-on-retry
target: consul@v1.22.7
workload: lease
nemesis: pause@leader=5s/1s
flags:
  clients: 30
  known-bugs: fail:consul/retried-expiry
  nodes: 3
  time-limit: 90s
rate: {hits: 3, tries: 3, fleet: netns, of: sum0180ddebda}
