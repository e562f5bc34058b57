# TestPairwiseSuite lists the features, and names any pair that is missing here.
about: every pair of features that can be combined, on correct systems; needs Docker and python3
flags: {profile: fixed, nodes: 3, time-limit: 20s, rate: 400, min-rate: 10}
runs:
  - target: raft
    fleet: local
    workload: register,append
    nemesis: kill@one,partition:isolate=1s/1s
    flags:
      time-limit: 8s
      consistency-model: serializable
      accept: example:accept.yaml
  - target: raft
    fleet: netns
    workload: register
    nemesis: kill@one,partition:isolate=1s/1s
    flags:
      time-limit: 8s
      threshold: downtime.max<30s
  - target: raft
    fleet: docker
    workload: register
    nemesis: kill@one,partition:isolate=1s/1s
    flags:
      time-limit: 8s
  - target: paxos
    fleet: local
    workload: register
    nemesis: kill@one,partition:isolate=1s/1s
    flags:
      time-limit: 8s
  - target: paxos
    fleet: netns
    workload: register
    nemesis: kill@one,partition:isolate=1s/1s
    flags:
      time-limit: 8s
      threshold: downtime.max<30s
      accept: example:accept.yaml
  - target: paxos
    fleet: docker
    workload: register
    nemesis: kill@one,partition:isolate=1s/1s
    flags:
      time-limit: 8s
  - target: nats
    fleet: netns
    workload: register
    nemesis: kill@one,partition:isolate=6s/4s
    flags:
      sync: always
      recover-timeout: 3m # a deposed leader may take over a minute to catch up
      time-limit: 24s
      accept: example:accept.yaml
  - target: nats
    fleet: docker
    workload: register
    nemesis: kill@one,partition:isolate=6s/4s
    flags:
      sync: always
      recover-timeout: 3m # a deposed leader may take over a minute to catch up
      time-limit: 24s
      threshold: downtime.max<30s
  - target: example:store
    fleet: local
    workload: register
    nemesis: kill@one,partition:isolate=1s/1s
    flags:
      time-limit: 8s
      threshold: downtime.max<30s
  - target: example:eventual
    fleet: local
    workload: register
    nemesis: kill@one,partition:isolate=1s/1s
    flags:
      time-limit: 8s
      recover-timeout: 5s
      accept: example:accept.yaml
  - target: example:sequential
    fleet: local
    workload: register
    nemesis: kill@one,partition:isolate=1s/1s
    flags:
      time-limit: 8s
      recover-timeout: 5s
      accept: example:accept.yaml
  - target: example:eventual
    fleet: netns
    workload: register
    nemesis: kill@one,partition:isolate=1s/1s
    flags:
      time-limit: 8s
      recover-timeout: 5s
      threshold: downtime.max<30s
  - target: example:sequential
    fleet: netns
    workload: register
    nemesis: kill@one,partition:isolate=1s/1s
    flags:
      time-limit: 8s
      recover-timeout: 5s
      threshold: downtime.max<30s
  - target: etcd@v3.6.16,v3.7.5
    fleet: netns
    workload: kv,register,append
    nemesis: upgrade=1s/3s+partition:isolate=4s/8s
    flags:
      time-limit: 40s
      consistency-model: serializable
      speed: 2
  - target: etcd
    fleet: netns
    workload: kv,register,append
    nemesis: kill@leader,partition:isolate=5s/3s
    flags:
      consistency-model: serializable
      server-config: example:etcd.yaml
      auth: true
      speed: 2
      restore: true
  - target: etcd
    fleet: docker
    workload: kv,register
    nemesis: kill@leader,partition:isolate=5s/3s
    flags:
      tls: true
      threshold: downtime.max<30s
      accept: example:accept.yaml
  - target: etcd@v3.6.16,v3.7.5
    fleet: docker
    workload: kv,register
    nemesis: upgrade=1s/3s+partition:isolate=4s/8s
    flags:
      time-limit: 40s
      speed: 2
      restore: true
  - target: consul
    fleet: netns
    workload: tree,register
    nemesis: kill@leader,partition:isolate=5s/3s
    flags:
      speed: 2
      restore: true
      accept: example:accept.yaml
  - target: consul@v1.20.6,v1.22.7
    fleet: netns
    workload: tree,register
    nemesis: upgrade=1s/3s+partition:isolate=4s/8s
    flags:
      time-limit: 40s
      server-config: example:consul.hcl
      auth: true
      restore: true
      threshold: downtime.max<30s
      accept: example:accept.yaml
  - target: consul
    fleet: docker
    workload: tree,register,append
    nemesis: kill@leader,partition:isolate=5s/3s
    flags:
      consistency-model: serializable
      server-config: example:consul-plain.hcl
      threshold: downtime.max<30s
