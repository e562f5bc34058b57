# A target file tells sunder how to start and call your system.
# Try it with 'sunder doctor --target FILE', then test with 'sunder run --target FILE'.
# docs/reference/target-file.md in sunder's manual describes all fields.

# How to start one member: a program on PATH, or a path relative to this file.
# For a Go program, 'build: {package: .}' in its place adds failpoints and clock faults,
# and 'build: {package: ., race: true}' the race detector too.
program: ./server
arguments:
  - --id={{.Node}}                    # n1, n2, ...; {{.Number}} is 1, 2, ...
  - --listen={{.Self.Addr "client"}}  # host:port for clients
  - --peer={{.Self.Addr "peer"}}      # host:port for the other members
  - --members={{.Addrs "peer"}}       # all members, joined by commas
  - --data={{.DataDir}}               # survives restarts

# A path that returns 200 once a member serves. Default: it accepts connections.
#ready: /health
# If members join a running cluster:
#start: in-order
# If members tell each other their addresses (Linux only):
#same_addresses: true
# If members keep nothing on disk, and must not be killed:
#volatile: true
# If followers refuse calls or redirect them:
#serves: leader
# If the cluster needs a certain size, or more than 30 s to start:
#nodes: 3
#launch_timeout: 2m

# What the verdict is against: linearizable, sequential or eventual.
promise: linearizable

# How to call a member over HTTP. Values are integers.
read:
  method: GET
  path: /kv/{{.Key}}
  value: value   # where the JSON response has it; remove this if the body is the value
  absent: [404]
write:
  method: PUT
  path: /kv/{{.Key}}
  body: '{"value": {{json .Value}}}'
  ok: [200]      # the statuses of success
  # List only statuses that PROVE that nothing was stored. A wrong one causes false alarms.
  failed: []

# Compare-and-set, if the system has it:
#cas:
#  method: POST
#  path: /kv/{{.Key}}
#  body: '{"old": {{json .Old}}, "value": {{json .Value}}}'
#  mismatch: [404, 409]

# Without deletes, no run can find data that comes back:
#delete: {method: DELETE, path: "/kv/{{.Key}}"}

# Who leads, so that faults can select the leader. Either a JSON status ...
#status: {path: /status, leader: leader, term: term}
# ... or the line that a new leader logs, with a group for the term.
#claim: 'became leader at term (\d+)'

# The requests of an operator, which become faults. {{.Node}} is the member concerned.
#transfer: {method: POST, path: "/transfer?to={{.Node}}"}
#snapshot: {method: POST, path: /snapshot}
#add: {method: POST, path: '/join?id={{.Node}}&addr={{.Addr "peer"}}'}
#remove: {method: POST, path: "/remove?id={{.Node}}"}
# The most entries that a member keeps in its log, so that faults can make one need a snapshot:
#log_kept: 200
# If the members use the network transport of hashicorp/raft:
#raft: {protocol: hashicorp/raft}

# Without HTTP, replace the requests with one of these:
#   driver: {program: ./driver, arguments: ['{{.Addr "client"}}']}
#   maelstrom: lin-kv
