# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A power failure undoes the rename of a received snapshot, and the member serves from its old database.
finding: state/diverged-state
target: etcd@v3.7.5
workload: register
flags:
  nodes: 3
  rate: 500
  target-flag: snapshot-count=10000 # etcd's default; after a snapshot of its own, the member would panic instead
  time-limit: 13s
schedule:
  faults:
    - at 2s kill n2 for 4s while n1 leads # it then needs the leader's snapshot
    - at 9s lost-names n2 for 500ms while n1 leads
rate: {hits: 5, tries: 5, fleet: netns, of: sumc60d4e0ff2}
