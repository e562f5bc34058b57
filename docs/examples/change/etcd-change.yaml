# Tests a change of your etcd's configuration or version (docs/etcd-consul/configuration.md#test-a-pull-request).
# Copy it, and edit the lines that say "yours".
about: your etcd survives a power failure, replaces its leader in time, and can be upgraded; under ten minutes
flags:
  server-config: etcd.yaml # yours, relative to the working directory
  auth: true # yours: false if your cluster has no authentication
  # A light load, so that a small runner keeps up. Much of the time goes to elections, so the required rate is low.
  rate: 200
  min-rate: 1
  stock-timeouts: true
runs:
  # All members lose all unsynced data just after a write was acknowledged, so no member can supply what another lost.
  - name: power-failure
    target: etcd@v3.7.5 # yours
    workload: register
    nemesis: power:lost@all=300ms/3s/write-acknowledged
    flags: {profile: fixed, time-limit: 20s, fail-fast: true}

  # With the stock election-timeout of 1 s, a member campaigns within 2 s. The limit of the median adds half of that.
  # The limit of the downtime allows three more rounds of votes, and 2 s for clients. Scale both with your timeout.
  - name: failover
    target: etcd@v3.7.5 # yours
    workload: register
    nemesis: failover:2
    flags:
      profile: failover
      threshold: ["failover.median<3s", "downtime.max<10s"]

  - name: upgrade
    target: etcd@v3.6.16,v3.7.5 # yours: the version that you upgrade from, and the one above
    workload: register
    nemesis: upgrade=1s/5s
    flags: {profile: fixed, time-limit: 30s}
