about: etcd and Consul under the default workloads and faults
findings: findings.yaml
defaults: run
fleet: docker
flags: {time-limit: 3m}
runs:
  - name: default
    target: [etcd@v3.6.16, consul@v1.22.7]
    seed: [1, 2, 3, 4]
  - name: upgrade
    target: etcd@v3.5.35,v3.6.16     # one cluster with two versions
    nemesis: version,kill
