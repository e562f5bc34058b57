findings:
  - {target: store, signatures: [linear/dirty-read], fixed: 4f2a9c1}
  - {target: store, signatures: [linear/phantom-value], ticket: STORE-12, fixed: 77e01b2}
