# The built-in Raft, as a file would describe it.
name: my-raft
program: PROGRAM
arguments:
  - raftd
  - --id={{.Node}}
  - --peers={{range $i, $m := .Members}}{{if $i}},{{end}}{{$m.Node}}={{$m.Addr "peer"}}{{end}}
  - --client={{.Self.Addr "client"}}
  - --dir={{.DataDir}}
  - --seed={{.Seed}}
  - --election-timeout=200ms
environment:
  WHO: "{{.Node}} of {{len .Members}}"
ready: /status
read:
  method: GET
  path: /kv/{{.Key}}
  value: value
  absent: [404]
  failed: [503]
write:
  method: PUT
  path: /kv/{{.Key}}
  body: '{"value": {{json .Value}}}'
  failed: [503]
cas:
  method: POST
  path: /kv/{{.Key}}/cas
  body: '{"old": {{json .Old}}, "value": {{json .Value}}}'
  mismatch: [409]
  failed: [503]
status:
  path: /status
  role: role
  term: term
  leader: leader
  exact: true
claim: '"became leader".*"term":(\d+)'
