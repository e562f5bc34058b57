# Run this with: sunder repeat FILE
version: 1
about: "Not linearizable: no order of 5 operations on key r0.0 explains that n1 acknowledged the compare-and-set from 30001 to 40001 at 1.180 s."
finding: linear/lost-update
target: raft
fleet: local
workload: register
nemesis: none
seed: 1
flags:
  bug: cas-unchecked
  clients: 3
  keys: 1
  min-rate: 1
  mix: cas=80,write=20
  nodes: 1
  rate: 60
  time-limit: 15s
rate: {hits: 5, tries: 5}
