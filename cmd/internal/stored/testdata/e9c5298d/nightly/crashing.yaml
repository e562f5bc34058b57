name: crashing
program: python3
arguments: ["{{.Dir}}/crashing.py", '{{.Self.Addr "client"}}', "{{.DataDir}}"]
ports: [client]
read: {method: GET, path: "/{{.Key}}", absent: [404]}
write: {method: PUT, path: "/{{.Key}}", body: "{{.Value}}"}
