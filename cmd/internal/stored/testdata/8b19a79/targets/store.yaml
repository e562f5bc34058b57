# sunder run --target docs/examples/python/store.yaml
# and with a mistake: --target-flag reads=local
name: store
program: python3
arguments:
  - "{{.Dir}}/store.py"
  - --number={{.Number}}
  - --members={{.Addrs "peer"}}
  - --client={{.Self.Addr "client"}}
  - --data={{.DataDir}}
read:
  method: GET
  path: /{{.Key}}
  value: value
  absent: [404]
  failed: [503]
write:
  method: PUT
  path: /{{.Key}}
  body: '{"value": {{json .Value}}}'
  failed: [503] # no majority was reached before anything was stored; 504 leaves it in doubt
