about: etcd and the built-in Raft under the default workloads and faults
fleet: netns
flags: {time-limit: 3m}
runs:
  - name: default
    target: [etcd@v3.7.5, raft]
    seed: [1, 2, 3, 4]
