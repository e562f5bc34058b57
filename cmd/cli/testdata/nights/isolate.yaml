faults:
  - at 2s isolate leader for 7s
