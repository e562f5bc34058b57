# Run this with: sunder repeat FILE. docs/project/findings.md explains the bug.
version: 1
about: A restarted member loads overwritten entries, because a snapshot covers their replacements.
finding: stored/misloaded-state/beyond-snapshot
target: etcd@v3.7.5
flags:
  clients: 90
  known-bugs: fail:etcd#22442
  nodes: 3
  target-flag: snapshot-count=1
  time-limit: 16s
schedule:
  faults:
    - at 2s pause n2 for 20ms while n1 leads # harmless, but a valid run needs successful calls between its faults
    - at 3s isolate leader for 3s # its successor overwrites the end of its log
    - at 3200ms clients:requests n1,n2,n3 for 11s # the log must not grow
    - at 3300ms kill n1,n2,n3 for 300ms # or waiting requests would lengthen the new leader's log
    - at 9s kill n1,n2,n3 for 300ms
    - at 12s kill n1,n2,n3 for 300ms # in case the last entry was not in a snapshot yet
rate: {hits: 1, tries: 5, fleet: netns, of: suma86d7b1eb3}
