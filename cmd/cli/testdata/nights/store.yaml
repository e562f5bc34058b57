program: python3
arguments: ["{{.Dir}}/store.py", '{{.Self.Addr "client"}}']
ports: [client]
read: {method: GET, path: "/{{.Key}}", absent: [404]}
write: {method: PUT, path: "/{{.Key}}", body: "{{.Value}}", failed: [503]}
