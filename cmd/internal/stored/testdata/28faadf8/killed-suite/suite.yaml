about: killed during its second run, after a violation
flags: {profile: fixed, nodes: 3, time-limit: 3s, rate: 100, clients: 6, keys: 1}
runs:
  - {fleet: local, nemesis: pause=200ms/500ms}
  - {fleet: local, nemesis: "partition:isolate=1s/300ms", flags: {bug: stale-read, time-limit: 1m}}
  - {fleet: local, nemesis: none}
