version: 1
about: A leader is asked to hand over to a follower that is cut off.
finding: recovery/no-recovery
target: consul@v1.21.0+bugs
workload: register
flags: {bug: consul-transfer-never-ends, min-rate: 1, nodes: 3, rate: 200, recover-timeout: 6s, speed: 4, time-limit: 6s}
schedule:
  faults:
    - at 1s isolate n2 for 2s while n1 leads
    - at: 1200ms
      for: 100ms
      leader: n1
      fault: {family: move-leader, nodes: [n1], deeds: [{deed: move-leader, nodes: [n1], with: {to: n2}}]}
