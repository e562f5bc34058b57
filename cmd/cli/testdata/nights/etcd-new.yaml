flags: {time-limit: 12s, profile: fixed, nodes: 3, rate: 400, canaries: true, schedule: isolate.yaml}
runs:
  - {name: etcd, target: etcd@v3.7.5, fleet: netns, workload: register, nemesis: mix}
