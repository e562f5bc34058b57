# Tests a change of your Consul's configuration or version (docs/etcd-consul/configuration.md#test-a-pull-request).
# Copy it, and edit the lines that say "yours".
about: your Consul survives a power failure, replaces its leader in time, and can be upgraded; under ten minutes
flags:
  server-config: consul.hcl # yours, a file or a directory, relative to the working directory
  auth: true # yours: false if your cluster has no ACLs
  # A light load, so that a small runner keeps up. Much of the time goes to elections, so the required rate is low.
  rate: 200
  min-rate: 1
  stock-timeouts: true
  # With stock timeouts, an election or a server's return from a partition can outlast the defaults of 30 s.
  launch-timeout: 1m
  recover-timeout: 1m
runs:
  # All servers lose all unsynced data just after a write was acknowledged, so no server can supply what another lost.
  - name: power-failure
    target: consul@v1.22.7 # yours
    workload: register
    nemesis: power:lost@all=300ms/5s/write-acknowledged
    flags: {profile: fixed, time-limit: 40s, fail-fast: true}

  # With the stock raft_multiplier of 5, a failover takes 7 to 14 s. The limits allow two more rounds of votes, of up to
  # 10 s each. Scale them if you choose another multiplier: 7 s for a multiplier of 1.
  # They name their faults, because Consul never replaces a leader whose disk hangs (hashicorp/raft#503).
  - name: failover
    target: consul@v1.22.7 # yours
    workload: register
    nemesis: failover:1
    flags:
      profile: failover
      threshold:
        - failover{kill}.max<35s
        - failover{pause}.max<35s
        - failover{partition}.max<35s
        - failover{restart}.max<35s

  - name: upgrade
    target: consul@v1.21.0,v1.22.7 # yours: the version that you upgrade from, and the one above
    workload: register
    nemesis: upgrade=1s/10s
    flags: {profile: fixed, time-limit: 45s}
