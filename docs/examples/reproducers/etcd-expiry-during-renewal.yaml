# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A keep-alive promises a full TTL, although the lease has expired while a failpoint held the keep-alive.
finding: lease/broken-lease/early-expiry-during-renewal
target: etcd@v3.7.5
workload: lease
# Four fault streams keep stalling the leader's keep-alives, each for another part of the TTL.
nemesis: "failpoint:stall:beforeCheckpointInLeaseRenew:600ms@leader=10ms/20ms\
  +failpoint:stall:beforeCheckpointInLeaseRenew:1s@leader=10ms/20ms\
  +failpoint:stall:beforeCheckpointInLeaseRenew:1400ms@leader=10ms/20ms\
  +failpoint:stall:beforeCheckpointInLeaseRenew:1700ms@leader=10ms/20ms"
flags:
  clients: 40
  known-bugs: fail:etcd#20615
  op-timeout: 4s
  sites: 1,1,1
  sites-apart: 100ms
  time-limit: 40s
