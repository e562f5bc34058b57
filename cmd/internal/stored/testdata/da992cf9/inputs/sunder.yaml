run:
  target: etcd
  attach: attach.yaml
  dry-run: true
  nemesis: kill
  threshold: [downtime.max<5s, failover.max<3s]
