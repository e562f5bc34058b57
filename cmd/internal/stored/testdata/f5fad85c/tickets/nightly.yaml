flags: {time-limit: 1s, profile: fixed, nodes: 1, clients: 3, keys: 1, rate: 60, min-rate: 1}
runs:
  - {target: raft, fleet: local, nemesis: none, seed: [1], flags: {bug: cas-unchecked, mix: "write=20,cas=80"}}
