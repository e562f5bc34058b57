# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A leader with a slow disk tells a keep-alive that a lease is gone, although a follower has just granted it.
finding: kv/wrong-answer/early-expiry
target: etcd@v3.7.5
workload: kv
flags:
  clients: 150
  limits: maxSizePerMsg=512 # instead of 1 MiB, so that small writes are enough
  nodes: 3
  op-timeout: 2s
  time-limit: 20s
schedule:
  faults:
    - at: 1s
      for: 18s
      leader: n1
      fault:
        family: slow-disk
        deeds:
          - {deed: slow-syncs, nodes: [n1], with: {by: 150ms}}
