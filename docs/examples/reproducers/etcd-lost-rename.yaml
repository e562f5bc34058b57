# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A power failure undoes the rename of a received snapshot, and the member panics at every start.
finding: log/panic/failed-to-recover-backend-from-snapshot
target: etcd@v3.7.5
nemesis: lost-names@minority=1500ms/1500ms
flags:
  nodes: 3
  rate: 500
  target-flag: snapshot-count=100
  time-limit: 40s
rate: {hits: 4, tries: 5, fleet: netns, of: sum8113cdd954}
