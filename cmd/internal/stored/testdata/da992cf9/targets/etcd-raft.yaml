# go build -o kv . && sunder run --target kv.yaml
# To plant a bug, add --target-flag reads=local
name: kv
program: ./kv
arguments:
  - --id={{.Node}}
  - --peers={{range $i, $m := .Members}}{{if $i}},{{end}}{{$m.Node}}={{$m.Addr "peer"}}{{end}}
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
status:
  path: /status
  role: role
  term: term
  leader: leader
  exact: true
claim: 'became leader at term (\d+)'
