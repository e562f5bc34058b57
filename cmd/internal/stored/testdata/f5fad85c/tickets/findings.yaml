findings:
  - {target: raft, signatures: [linear/lost-update], ticket: OPS-7}
