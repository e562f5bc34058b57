# The configuration file of one Consul server, with mutual TLS and ACLs. Use that of your own servers instead:
#   sunder run --target consul --server-config consul.hcl --auth
# sunder replaces the names, addresses, paths and keys, and never opens the files that this one names.
server           = true
datacenter       = "dc1"
node_name        = "a"
data_dir         = "/var/lib/consul"
bind_addr        = "192.0.2.11"
bootstrap_expect = 3
retry_join       = ["a.example", "b.example", "c.example"]
retry_interval   = "1s"
encrypt          = "the output of consul keygen"

performance {
  raft_multiplier = 1
}

autopilot {
  cleanup_dead_servers = false
}

ports {
  http  = -1
  https = 8501
}

tls {
  defaults {
    ca_file         = "/etc/consul.d/ca.pem"
    cert_file       = "/etc/consul.d/server.pem"
    key_file        = "/etc/consul.d/server-key.pem"
    verify_incoming = true
    verify_outgoing = true
  }

  internal_rpc {
    verify_server_hostname = true
  }
}

acl {
  enabled        = true
  default_policy = "deny"
}
