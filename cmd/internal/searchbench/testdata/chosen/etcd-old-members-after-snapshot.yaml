version: 1
about: A member learns of a replacement from a snapshot, takes one of its own, restarts from that, and leads.
finding: recovery/no-recovery/member-behind
target: etcd@v3.6.16+bugs
workload: register
flags:
  bug: etcd-old-members-after-snapshot
  nodes: 5
  rate: 400
  recover-timeout: 8s
  target-flag: snapshot-count=50,snapshot-catchup-entries=5,strict-reconfig-check=false
  time-limit: 16s
schedule:
  faults:
    - at 1s kill n2 for 7s while n1 leads
    - at 1500ms replace n3 for 100ms while n1 leads
    - at 12s kill n2 for 100ms while n1 leads
