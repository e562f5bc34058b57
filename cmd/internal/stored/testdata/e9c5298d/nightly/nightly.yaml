flags: {time-limit: 1s, profile: fixed, nodes: 1, clients: 2, keys: 1, rate: 200, min-rate: 1, mix: "read=60,write=40"}
runs:
  - {name: crash, target: crashing.yaml, fleet: local, nemesis: none, seed: [1]}
  - {name: wrong, target: raft, fleet: local, nemesis: none, seed: [1], flags: {bug: cas-unchecked, mix: "read=40,write=30,cas=30"}}
