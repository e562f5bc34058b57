# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A deposed leader keeps its uncommitted entries when it installs a snapshot, and rejects the entries that follow it.
finding: recovery/no-recovery
target: consul@v1.22.7
workload: register
flags:
  clients: 6
  min-rate: 1
  mix: read=20,write=80
  nodes: 3
  rate: 60
  recover-timeout: 6s
  speed: 2
  target-flag: hcl=raft_snapshot_threshold=20 raft_trailing_logs=10 raft_snapshot_interval="500ms" raft_logstore { backend="boltdb" }
  time-limit: 16500ms
schedule:
  faults:
    - at 1s isolate n1 for 4s while n1 leads
    - at 1010ms backlog n1 for 1s while n1 leads # 400 entries that it cannot commit
    - at 4800ms kill n3 for 9500ms while n1 leads # the others now need n1 for a quorum
rate: {hits: 5, tries: 5, fleet: netns, of: sum1d28b3e954}
