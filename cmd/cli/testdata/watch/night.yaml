defaults: run
fleet: local
flags: {time-limit: 3s, rate: 1000, nodes: 3, bug: cas-unchecked, keys: 1, clients: 10}
runs:
  - {workload: register, nemesis: watch}
  - {workload: register, seed: 2}
