# sunder run --target kv.yaml
build: {package: .}
nodes: 3
start: in-order
serves: leader
arguments:
  - --id={{.Node}}
  - --raft={{.Self.Addr "peer"}}
  - --http={{.Self.Addr "client"}}
  - --data={{.DataDir}}
  - --snapshot-every=100
  - '{{if not .First}}{{next}}--join={{.Addrs "client"}}{{end}}'
read: {method: GET, path: "/kv/{{.Key}}", absent: [404]}
write: {method: PUT, path: "/kv/{{.Key}}", body: "{{.Value}}", ok: [204], failed: [503]}
cas: {method: PUT, path: "/kv/{{.Key}}?old={{.Old}}", body: "{{.Value}}", ok: [204], mismatch: [409], failed: [503]}
delete: {method: DELETE, path: "/kv/{{.Key}}", ok: [204], failed: [503]}
status: {path: /status, role: role, term: term, leader: leader}
transfer: {method: POST, path: "/transfer?id={{.Node}}", failed: [503]}
snapshot: {method: POST, path: /snapshot}
add: {method: POST, path: '/join?id={{.Node}}&addr={{.Addr "peer"}}'}
remove: {method: POST, path: "/remove?id={{.Node}}"}
log_kept: 200
raft: {protocol: hashicorp/raft, all_vote: true}
