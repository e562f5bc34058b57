version: 1
about: A deposed leader has more uncommitted entries than its successor commits before it takes a snapshot.
finding: linear/stale-read
target: etcd@v3.6.16+bugs
workload: register
flags:
  bug: etcd-snapshot-matched-by-index
  min-rate: 1
  nodes: 3
  rate: 60
  target-flag: snapshot-count=20,snapshot-catchup-entries=5
  time-limit: 10s
schedule:
  faults:
    - at 1s isolate n1 for 5s while n1 leads
    - at 1010ms backlog n1 for 1s while n1 leads
