# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: The answer to a snapshot is refused, and the leader sends that follower nothing until TCP's keep-alive fails.
finding: recovery/no-recovery/member-hangs
target: etcd@v3.7.5
workload: register
flags:
  clients: 6
  nodes: 3
  rate: 300
  recover-timeout: 5s
  target-flag: snapshot-count=100,snapshot-catchup-entries=10,heartbeat-interval=30,election-timeout=300
  time-limit: 9s
schedule:
  faults:
    - at 500ms refuse:isolate n3 for 3s while n1 leads # it then needs a snapshot
    - at 3s slow-disk:stalled n3 for 2s while n1 leads # it receives the snapshot, but cannot answer yet
    - at 4500ms refuse:isolate n3 for 1500ms while n1 leads
rate: {hits: 5, tries: 5, fleet: netns, of: sum58be98103f}
