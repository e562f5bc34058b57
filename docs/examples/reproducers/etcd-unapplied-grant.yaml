# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A leader with a slow disk tells a keep-alive that a lease is gone, although a follower has just granted it.
finding: kv/wrong-answer/early-expiry
target: etcd@v3.7.5
workload: kv
flags:
  clients: 150
  nodes: 3
  op-timeout: 2s
  time-limit: 26s
schedule:
  every: 5s
  faults:
    - {at: 1s, for: 3900ms, leader: n1, fault: {family: slow-disk, deeds: [{deed: slow-syncs, nodes: [n1], with: {by: 150ms}}]}}
    # Raft hands out about 1 MiB of committed entries at a time, so large ones make the later entries wait.
    - at 1200ms large-entry n1,n2,n3 for 10ms while n1 leads
    - at 1600ms large-entry n1,n2,n3 for 10ms while n1 leads
    - at 2000ms large-entry n1,n2,n3 for 10ms while n1 leads
    - at 2400ms large-entry n1,n2,n3 for 10ms while n1 leads
    - at 2800ms large-entry n1,n2,n3 for 10ms while n1 leads
    - at 3200ms large-entry n1,n2,n3 for 10ms while n1 leads
    - at 3600ms large-entry n1,n2,n3 for 10ms while n1 leads
    - at 4000ms large-entry n1,n2,n3 for 10ms while n1 leads
    - at 4400ms large-entry n1,n2,n3 for 10ms while n1 leads
rate: {hits: 5, tries: 5, fleet: netns, of: sumfc630915c2, avoided: ["etcd#22376"]}
