flags: {time-limit: 1s, profile: fixed, nodes: 1, clients: 1, keys: 1, rate: 50, min-rate: 1, mix: "read=70,write=30"}
runs:
  - {target: store.yaml, fleet: local}
