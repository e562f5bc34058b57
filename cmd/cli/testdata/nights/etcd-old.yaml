flags: {time-limit: 12s, profile: fixed, nodes: 3, rate: 400, canaries: true, schedule: isolate.yaml, serializable: true}
runs:
  - {name: etcd, target: etcd@v3.6.16, fleet: netns, workload: register, nemesis: mix}
