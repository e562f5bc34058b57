# The configuration file of one Consul server, without TLS or ACLs. Autopilot may remove dead servers, as by default.
server           = true
data_dir         = "/var/lib/consul"
bootstrap_expect = 3
retry_interval   = "1s"

performance {
  raft_multiplier = 1
}
