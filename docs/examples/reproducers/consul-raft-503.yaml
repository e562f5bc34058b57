# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A leader whose disk hangs goes on sending heartbeats, so it is not replaced, and no write succeeds.
finding: threshold/exceeded-threshold/downtime
target: consul@v1.22.7
workload: register
flags:
  min-rate: 1
  nodes: 3
  rate: 200
  threshold: downtime.max<6s # sunder's Consul starts an election after 1 to 2 s without a heartbeat
  time-limit: 16s
schedule:
  faults:
    - at 3s stalled leader for 8s
rate: {hits: 3, tries: 5, fleet: netns, of: sumd46593e533}
