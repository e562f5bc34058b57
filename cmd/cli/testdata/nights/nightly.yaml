flags: {time-limit: 1s, profile: fixed, nodes: 1, clients: 1, keys: 1, rate: 200, min-rate: 10, mix: "read=70,write=30"}
runs:
  - {name: registers, target: store.yaml, fleet: local, workload: register, nemesis: none, seed: [1, 2]}
