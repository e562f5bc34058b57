# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug, which is the library's.
version: 1
about: A candidate that remembers a lost leader refuses all pre-votes, so a majority elects no leader.
finding: recovery/no-recovery/majority-has-no-leader
target: kv.yaml
workload: register
flags:
  rate: 200
  recover-timeout: 5s
  time-limit: 18s
schedule:
  faults:
    # A follower falls behind, and becomes a candidate. After the heal, a heartbeat reaches it before any entry.
    - at 1s refuse n3 for 3s while n1 leads
    # It takes so long to store the heartbeat's term that it stands for election again meanwhile.
    - {at: 3500ms, for: 3s, fault: {family: slow-disk, deeds: [{deed: slow-syncs, nodes: [n3], with: {by: 1s}}]}}
    # No further heartbeat comes.
    - at 4300ms refuse n3 for 3s
    - at 7s kill n1 for 9s
rate: {hits: 4, tries: 5, fleet: netns, of: sum0e14859ac9}
