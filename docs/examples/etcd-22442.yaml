# Overwrites a member's log, and keeps clients away so that the log does not grow (docs/project/findings.md).
faults:
  - at 3s isolate leader for 3s
  - at 3200ms clients:requests n1,n2,n3 for 11s
  - at 3300ms kill n1,n2,n3 for 300ms # or waiting requests would lengthen the new leader's log
  - at 9s kill n1,n2,n3 for 300ms
  - at 12s kill n1,n2,n3 for 300ms # in case the last entry was not in a snapshot yet
