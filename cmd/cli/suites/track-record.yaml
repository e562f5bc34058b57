about: real bugs in releases of etcd and Consul, with controls on releases that fix them; needs twelve releases, and a rare bug may be missed
# Runs of kv avoid etcd#18667, which all releases before v3.7.0 have, and which would hide the other bugs.
# A run that looks for a rare race has minutes instead of seconds. Its control has as long.
flags: {time-limit: 40s, nodes: 3, known-bugs: tolerate}
runs:
  # etcd#13766: a crash loses entries that were recorded as applied. The failpoint lies between that record and
  # the entry's write. Hundreds of kills at random times can miss this gap.
  - target: etcd@v3.5.2
    workload: register
    nemesis: failpoint:crash:mvcc.store.Write.1@one=100ms/300ms
    flags: {fail-fast: true}
    expect: finds:state/diverged-state
  - target: etcd@v3.5.4
    workload: register
    nemesis: failpoint:crash:mvcc.store.Write.1@one=100ms/300ms
    flags: {fail-fast: true}
    expect: valid

  # etcd#14370: a single member acknowledges a write before it is on the disk.
  - target: etcd@v3.5.4
    workload: register
    nemesis: failpoint:crash:raftBeforeSave=100ms/200ms
    flags: {nodes: 1} # no fail-fast: the first symptom may be a reused revision, before any read misses a write
    expect: finds:linear/lost-write
  - target: etcd@v3.5.7
    workload: register
    nemesis: failpoint:crash:raftBeforeSave=100ms/200ms
    flags: {nodes: 1, fail-fast: true}
    expect: valid

  # etcd#14571: a member that installs a snapshot keeps its cache of permissions.
  - target: etcd@v3.5.5
    workload: access,register
    nemesis: partition:isolate@one=8s/3s
    flags: {auth: true, rate: 0, clients: 40, target-flag: snapshot-count=100, fail-fast: true}
    expect: finds:linear/stale-read,linear/conflicting-reads,linear/lost-write
  - target: etcd@v3.5.35
    workload: access,register
    nemesis: partition:isolate@one=8s/3s
    flags: {auth: true, rate: 0, clients: 40, target-flag: snapshot-count=100, fail-fast: true}
    expect: valid

  # etcd#14685: a crash during defragmentation applies entries twice.
  - target: etcd@v3.5.5
    workload: register
    nemesis: failpoint:crash:defragBeforeCopy@one=100ms/300ms
    flags: {fail-fast: true}
    expect: finds:state/diverged-state
  - target: etcd@v3.5.7
    workload: register
    nemesis: failpoint:crash:defragBeforeCopy@one=100ms/300ms
    flags: {fail-fast: true}
    expect: valid

  # etcd#15247: a leader whose disk hangs expires leases after it was deposed.
  - target: etcd@v3.5.12
    workload: lease
    nemesis: slow-disk:stalled@leader=6s/2s
    flags: {known-bugs: fail, fail-fast: true}
    expect: finds:lease/broken-lease/early-expiry-in-handover
  - target: etcd@v3.5.15
    workload: lease
    nemesis: slow-disk:stalled@leader=6s/2s
    flags: {known-bugs: fail}
    expect: lacks:lease/broken-lease/early-expiry-in-handover

  # etcd#15220 and etcd#15271: progress notifications come before events; a watch goes back after a snapshot.
  - target: etcd@v3.5.7
    workload: kv
    nemesis: none
    expect: finds:watch/broken-watch/progress-ahead-of-events
  # The limits make a member install a snapshot after a short partition, which its watches survive.
  - target: etcd@v3.5.7
    workload: kv
    nemesis: partition:isolate@one=400ms/400ms
    flags:
      clients: 60
      limits: maxInflightMsgs=4,releaseDelayAfterSnapshot=100,DefaultSnapshotCatchUpEntries=1
      target-flag: snapshot-count=20
      time-limit: 2m # no fail-fast: the release has other bugs of watches
    expect: finds:watch/broken-watch/events-go-back
  # A watch is checked up to its first violation, so the control needs a release without other bugs of watches.
  - target: etcd@v3.5.35
    workload: kv
    nemesis: partition:isolate@one=400ms/400ms
    flags:
      clients: 60
      limits: maxInflightMsgs=4,releaseDelayAfterSnapshot=100
      target-flag: snapshot-count=20,experimental-snapshot-catchup-entries=1
      time-limit: 2m
    expect: lacks:watch/broken-watch/progress-ahead-of-events,watch/broken-watch/events-go-back

  # etcd#18089: a compaction to the revision of a delete hides the delete from watches.
  - target: etcd@v3.5.15
    workload: kv
    nemesis: failpoint:stall=50ms/50ms
    flags: {nodes: 1}
    expect: finds:watch/broken-watch/delete-lost-to-compaction,watch/broken-watch/delete-lost-at-start
  - target: etcd@v3.5.21
    workload: kv
    nemesis: failpoint:stall=50ms/50ms
    flags: {nodes: 1}
    expect: lacks:watch/broken-watch/delete-lost-to-compaction,watch/broken-watch/delete-lost-at-start

  # etcd#20221: a watch of a future revision gets older notifications and events.
  - target: etcd@v3.6.0
    workload: kv
    nemesis: none
    expect: finds:watch/broken-watch/progress-before-start
  - target: etcd@v3.6.0
    workload: kv
    nemesis: partition:isolate@one=400ms/400ms
    flags:
      clients: 60
      limits: maxInflightMsgs=4,releaseDelayAfterSnapshot=100
      target-flag: snapshot-count=20,snapshot-catchup-entries=1
      time-limit: 2m
      fail-fast: true
    expect: finds:watch/broken-watch/event-before-start
  - target: etcd@v3.6.16
    workload: kv
    nemesis: partition:isolate@one=400ms/400ms
    flags:
      clients: 60
      limits: maxInflightMsgs=4,releaseDelayAfterSnapshot=100
      target-flag: snapshot-count=20,snapshot-catchup-entries=1
      time-limit: 2m
      fail-fast: true
    expect: valid # this release has an assertion, so such an event would show as a panic

  # One request triggers each of these. The seeds only tell the runs apart.
  - target: etcd@v3.6.16
    workload: kv
    nemesis: none
    flags: {known-bugs: fail, time-limit: 15s}
    expect: finds:kv/wrong-answer/refused-txn-applied-elsewhere
  - target: etcd@v3.7.5
    workload: kv
    nemesis: none
    flags: {known-bugs: fail, time-limit: 15s}
    expect: lacks:kv/wrong-answer/refused-txn-applied-elsewhere
  - target: etcd@v3.7.5
    workload: kv
    nemesis: none
    seed: 2
    flags: {known-bugs: fail, time-limit: 15s}
    expect: finds:kv/wrong-answer/keys-only-without-lease
  - target: etcd@v3.7.5
    workload: kv
    nemesis: none
    seed: 3
    flags: {known-bugs: fail, time-limit: 15s}
    expect: finds:kv/wrong-answer/negative-revision-refused
  - target: etcd@v3.7.5
    workload: kv
    nemesis: none
    seed: 4
    flags: {known-bugs: fail, nodes: 1, rate: 0, time-limit: 30s} # few requests have this form
    expect: finds:kv/wrong-answer/accepted-put-in-open-ended-delete
  - target: etcd@v3.7.5
    workload: kv
    nemesis: none
    seed: 5
    flags: {known-bugs: fail, nodes: 1, rate: 0, time-limit: 45s} # one request in tens of thousands has this form
    expect: finds:kv/wrong-answer/accepted-put-before-nested-delete
  - target: etcd@v3.7.5
    workload: kv
    nemesis: none
    seed: 6
    flags: {known-bugs: fail, time-limit: 15s}
    expect: finds:kv/wrong-answer/limit-before-sort

  # After a power failure, a member that has received a snapshot cannot start (docs/project/findings.md).
  - target: etcd@v3.7.5
    workload: register
    nemesis: lost-names@minority=1500ms/1500ms
    flags: {profile: fixed, rate: 500, target-flag: snapshot-count=100, fail-fast: true}
    expect: finds:log/panic/failed-to-recover-backend-from-snapshot

  # hashicorp/raft#695: a deposed leader stores a write in its successor's term. No release has a fix.
  - target: consul@v1.21.0
    workload: register
    nemesis: random-faults
    flags: {known-bugs: fail, speed: 5, time-limit: 5m, fail-fast: true}
    expect: finds:stored/diverged-log
