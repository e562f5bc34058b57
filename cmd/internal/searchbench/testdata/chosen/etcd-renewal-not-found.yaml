version: 1
about: Followers forward keep-alives while the leadership moves.
finding: lease/broken-lease/wrongly-gone
target: etcd@v3.6.16+bugs
workload: lease
nemesis: move-leader=50ms/150ms
flags: {bug: etcd-renewal-not-found, nodes: 3, clients: 20, rate: 3000, time-limit: 15s}
