# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A keep-alive promises a full TTL, although the lease has expired while a failpoint held the keep-alive.
finding: lease/broken-lease/early-expiry-during-renewal
target: etcd@v3.7.5
workload: lease
flags:
  clients: 40
  known-bugs: fail:etcd#20615
  op-timeout: 4s
  sites: 1,1,1
  sites-apart: 100ms
  time-limit: 40s
schedule: # unlike a fault of a nemesis, a step that catches no keep-alive in one round does not make the run unknown
  every: 2500ms
  faults: # each stalls a keep-alive at the leader for another part of the TTL
    - at: 1000ms
      for: 10ms
      leader: n1
      fault:
        family: failpoint
        deeds: [{deed: stall-at, nodes: [n1], with: {point: beforeCheckpointInLeaseRenew, for: 1700ms}}]
    - at: 1300ms
      for: 10ms
      leader: n1
      fault:
        family: failpoint
        deeds: [{deed: stall-at, nodes: [n1], with: {point: beforeCheckpointInLeaseRenew, for: 1400ms}}]
    - at: 1600ms
      for: 10ms
      leader: n1
      fault:
        family: failpoint
        deeds: [{deed: stall-at, nodes: [n1], with: {point: beforeCheckpointInLeaseRenew, for: 1s}}]
    - at: 1900ms
      for: 10ms
      leader: n1
      fault:
        family: failpoint
        deeds: [{deed: stall-at, nodes: [n1], with: {point: beforeCheckpointInLeaseRenew, for: 600ms}}]
rate: {hits: 4, tries: 5, fleet: netns, of: sum4c8e6dfe50}
