findings:
  - {target: raft, signatures: [linear/lost-update, linear/not-linearizable], ticket: OPS-7}
