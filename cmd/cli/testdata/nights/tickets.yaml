findings:
  - {signature: linear/phantom-value, reason: ticket STORE-12}
