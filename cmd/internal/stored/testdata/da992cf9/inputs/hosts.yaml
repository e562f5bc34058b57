# Three Linux hosts on which sunder starts a cluster of its own. Copy this file, and replace the hosts. Then:
#   sunder run --target etcd --hosts hosts.yaml
hosts:
  - {host: tester@a.example, address: 192.0.2.11}
  - {host: tester@b.example, address: 192.0.2.12}
  - {host: tester@c.example, address: 192.0.2.13}

# These are the defaults.
ssh: [ssh] # with options, such as [ssh, -F, ssh_config]
dir: .cache/sunder/remote
port: 7001
