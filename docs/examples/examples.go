// Package examples holds the files that are built into sunder, so that its demos and suites need no clone. Users
// name such a file with the prefix "example:".
package examples

import "embed"

// Files has target files, the programs that they use, and in deployment/ the files for flags.
//
//go:embed patroni/patroni.yaml drivers/*.py python/store.py python/store.yaml python/sequential.yaml
//go:embed python/eventual.yaml deployment/etcd*.yaml deployment/consul*.hcl deployment/accept.yaml
//go:embed galera/galera.yaml postgres/postgres.yaml redis-cluster/redis-cluster.yaml
var Files embed.FS
