# Faults for a run of 38 s on a cluster whose elections take up to 9 s, such as NATS. Whichever node they hit, the run
# proves something: the kill lasts longer than an election, and so does the load after the partition.
faults:
  - at 3s kill one for 12s
  - at 17s isolate one for 4s
