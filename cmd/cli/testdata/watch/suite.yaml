defaults: run
fleet: local
flags: {time-limit: 3s, rate: 100, min-rate: 1, nodes: 3, clients: 3}
runs:
  - {workload: register, nemesis: watch}
  - {workload: register, seed: 2}
  - {name: etcd/watch, workload: register, nemesis: [watch, none], seed: 3}
