# Run this with: sunder repeat FILE
version: 1
about: "Lost update: 10001 was replaced twice, by 10002 (n1, 1.424 s) and by 20001 (n1, 1.432 s)."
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
rate: {hits: 5, tries: 5, fleet: local, of: sum05334b276a}
