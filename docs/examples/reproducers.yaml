# Run this in the top directory of sunder. Each entry makes one try, and fails if that shows the bug. The pinned
# releases have these bugs, so name a fixed server in an entry's "target" to make it a regression test.
about: the races of etcd and Consul in docs/project/findings.md
runs:
  - reproducer: docs/examples/reproducers/etcd-22442.yaml
  - reproducer: docs/examples/reproducers/etcd-early-compactor.yaml
  - reproducer: docs/examples/reproducers/etcd-empty-store.yaml
  - reproducer: docs/examples/reproducers/etcd-expiry-during-renewal.yaml
  - reproducer: docs/examples/reproducers/etcd-hung-disk.yaml
  - reproducer: docs/examples/reproducers/etcd-late-promotion.yaml
  - reproducer: docs/examples/reproducers/etcd-lost-rename.yaml
  - reproducer: docs/examples/reproducers/etcd-lost-rename-diverges.yaml
  - reproducer: docs/examples/reproducers/etcd-older-snapshot.yaml
  - reproducer: docs/examples/reproducers/etcd-paused-leader.yaml
  - reproducer: docs/examples/reproducers/etcd-unanswered-snapshot.yaml
  - reproducer: docs/examples/reproducers/etcd-unapplied-grant.yaml
  - reproducer: docs/examples/reproducers/consul-first-barrier.yaml
  - reproducer: docs/examples/reproducers/consul-late-confirmation.yaml
  - reproducer: docs/examples/reproducers/consul-late-renewal.yaml
  - reproducer: docs/examples/reproducers/consul-leftover-timer.yaml
  - reproducer: docs/examples/reproducers/consul-raft-503.yaml
  - reproducer: docs/examples/reproducers/consul-raft-612.yaml
  - reproducer: docs/examples/reproducers/consul-raft-695.yaml
  - reproducer: docs/examples/reproducers/consul-raft-696.yaml
  - reproducer: docs/examples/reproducers/consul-rate-handler-race.yaml
  - reproducer: docs/examples/reproducers/consul-regained-leadership.yaml
  - reproducer: docs/examples/reproducers/consul-retried-expiry.yaml
  - reproducer: docs/examples/reproducers/consul-sealed-segment.yaml
  - reproducer: docs/examples/reproducers/consul-snapshot-loop.yaml
