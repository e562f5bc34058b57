# The same store as in store.yaml, called by a program instead of by HTTP:
# sunder run --target docs/examples/python/driven.yaml
name: driven-store
program: python3
arguments:
  - "{{.Dir}}/store.py"
  - --number={{.Number}}
  - --members={{.Addrs "peer"}}
  - --client={{.Self.Addr "client"}}
  - --data={{.DataDir}}
ready_log: ^serving clients
driver:
  program: python3
  arguments: ["{{.Dir}}/driver.py", "{{.Addr \"client\"}}"]
  operations: [read, write]
