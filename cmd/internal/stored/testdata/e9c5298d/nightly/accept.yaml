findings:
  - signature: log/panic/panic-runtime-error-invalid-memory-address-or-nil-pointer-dereference
    reason: ticket STORE-12
