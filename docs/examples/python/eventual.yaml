# store.yaml with a weaker promise: sunder run --target example:eventual
# It needs python3.
name: eventual-store
promise: eventual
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
  failed: [503] # no majority was reached before anything was stored; 504 is indeterminate
