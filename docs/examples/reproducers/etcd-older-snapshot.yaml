# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A member that is held at a failpoint records its own snapshot after the leader's newer one, and cannot restart.
finding: recovery/no-restart/older-snapshot-saved-last
target: etcd@v3.7.5
workload: register
flags:
  clients: 30
  mix: read=20,write=80
  nodes: 3
  rate: 600
  recover-timeout: 5s
  target-flag: snapshot-count=1000,snapshot-catchup-entries=10
  time-limit: 18s
schedule:
  faults:
    # Hold n2 before it records its own snapshot.
    - at: 500ms
      for: 11s
      leader: n1
      fault:
        family: freeze
        deeds:
          - deed: freeze
            nodes: [n2]
            with: {goroutines: 1, during: load, delay: 4s, caught: {n2: [raftBeforeWALSaveSnaphot]}}
    - at 4s isolate n2 for 4s while n1 leads # it then needs the leader's snapshot
    - at 8s idle for 6s # or it would take another snapshot
    - at 14500ms kill n2 for 500ms while n1 leads
rate: {hits: 5, tries: 5, fleet: netns, of: sumb9ea9b6d8c}
