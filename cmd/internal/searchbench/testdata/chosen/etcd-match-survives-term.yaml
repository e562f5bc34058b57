version: 1
about: A leader loses entries that one follower has, and leads again before that follower is repaired.
finding: state/diverged-state
target: etcd@v3.6.16+bugs
workload: register
flags: {bug: etcd-match-survives-term, clients: 30, min-rate: 1, nodes: 5, rate: 400, target-flag: snapshot-catchup-entries=5000, time-limit: 14s}
schedule:
  faults:
    - at 1s refuse:halves n1,n2 for 3s while n1 leads
    - at 2s isolate n2 for 8s while n1 leads
    - at: 7500ms
      for: 100ms
      leader: n3
      fault: {family: move-leader, nodes: [n3], deeds: [{deed: move-leader, nodes: [n3], with: {to: n1}}]}
