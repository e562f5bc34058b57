# The configuration file of one etcd member, with mutual TLS and signed tokens. Use that of your own members instead:
#   sunder run --target etcd --server-config etcd.yaml --auth
# sunder replaces the names, addresses, paths and keys, and never opens the files that this one names.
name: a
data-dir: /var/lib/etcd
listen-client-urls: https://192.0.2.11:2379
advertise-client-urls: https://a.example:2379
listen-peer-urls: https://192.0.2.11:2380
initial-advertise-peer-urls: https://a.example:2380
initial-cluster: a=https://a.example:2380,b=https://b.example:2380,c=https://c.example:2380

heartbeat-interval: 100
election-timeout: 1000
snapshot-count: 10000
quota-backend-bytes: 4294967296
auth-token: jwt,pub-key=/etc/etcd/jwt.pub,priv-key=/etc/etcd/jwt.key,sign-method=RS256,ttl=10m

client-transport-security:
  cert-file: /etc/etcd/server.pem
  key-file: /etc/etcd/server-key.pem
  trusted-ca-file: /etc/etcd/ca.pem
  client-cert-auth: true
peer-transport-security:
  cert-file: /etc/etcd/peer.pem
  key-file: /etc/etcd/peer-key.pem
  trusted-ca-file: /etc/etcd/ca.pem
  client-cert-auth: true
