# sunder run --target kv.yaml
# To plant a bug, add --target-flag reads=local
name: kv
build: {package: .}
arguments:
  - --id={{.Node}}.{{.Self.Incarnation}}
  - --peers={{range $i, $m := .Members}}{{if $i}},{{end}}{{$m.Node}}.0={{$m.Addr "peer"}}{{end}}
  - --client={{.Self.Addr "client"}}
  - --data={{.DataDir}}
ready: /status
read:
  method: GET
  path: /kv/{{.Key}}
  value: value
  failed: [503]
write:
  method: POST
  path: /kv/{{.Key}}
  body: '{"Op": "put", "Value": {{json .Value}}}'
  failed: [503]
cas:
  method: POST
  path: /kv/{{.Key}}
  body: '{"Op": "cas", "Old": {{json .Old}}, "Value": {{json .Value}}}'
  mismatch: [409]
  failed: [503]
delete: {method: DELETE, path: "/kv/{{.Key}}", failed: [503]}
transfer: {method: POST, path: "/transfer/{{.Node}}.{{.Incarnation}}"}
snapshot: {method: POST, path: /snapshot}
add: {method: POST, path: "/members/{{.Node}}.{{.Incarnation}}"}
remove: {method: DELETE, path: "/members/{{.Node}}.{{.Incarnation}}"}
status:
  path: /status
  role: raftState
  term: term
  exact: true
log_kept: 1500
majority: true
