# Overwrites a member's log, and keeps clients away so that the log does not grow (docs/project/findings.md).
faults:
  - at 3s isolate leader for 2500ms
  - at 3200ms clients:requests n1,n2,n3 for 9s
  - at 3400ms kill leader for 2500ms
  - at 10s kill n1,n2,n3 for 300ms
