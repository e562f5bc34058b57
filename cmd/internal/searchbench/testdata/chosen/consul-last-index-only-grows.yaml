version: 1
about: A deposed leader has hundreds of uncommitted entries, and few replace them.
finding: recovery/no-recovery/member-behind
target: consul@v1.21.0+bugs
workload: register
flags: {bug: consul-last-index-only-grows, min-rate: 1, nodes: 3, rate: 40, recover-timeout: 6s, speed: 2, time-limit: 7s}
schedule:
  faults:
    - at 1s isolate n1 for 3s while n1 leads
    - at 1010ms backlog n1 for 1s while n1 leads
