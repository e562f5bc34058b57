# Findings that do not fail a run: sunder run --target etcd --accept accept.yaml
findings:
  - signature: kv/wrong-answer/negative-revision-refused
    reason: our clients send no negative revisions
