# Run this with: sunder repeat FILE
version: 1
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
  time-limit: 6s
