findings:
  - signature: log/panic/panic-shutdown-timed-out
    reason: harmless, and fixed in the next release
