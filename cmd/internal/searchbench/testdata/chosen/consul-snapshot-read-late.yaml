version: 1
about: A server writes its snapshots late, and restarts from them.
finding: state/diverged-state
target: consul@v1.21.0+bugs
workload: tree
flags: {bug: consul-snapshot-read-late, clients: 40, min-rate: 1, nodes: 3, speed: 5, target-flag: hcl=raft_snapshot_threshold=50, time-limit: 20s}
schedule:
  every: 4s
  faults:
    - at 500ms failpoint:stall:raft.FileSnapshotSink.writeMeta~fh.Sync:300ms n2 for 1500ms while n1 leads
    - at 2s kill n2 for 100ms while n1 leads
