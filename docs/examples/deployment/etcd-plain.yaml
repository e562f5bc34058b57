# The configuration file of one etcd member, without TLS or authentication.
name: a
data-dir: /var/lib/etcd
listen-client-urls: http://192.0.2.11:2379
listen-peer-urls: http://192.0.2.11:2380
heartbeat-interval: 100
election-timeout: 1000
snapshot-count: 10000
