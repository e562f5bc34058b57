# go build -o store . && sunder run --target store.yaml
program: ./store
arguments: ["--members={{.Addrs \"client\"}}", "--listen={{.Self.Addr \"client\"}}", "--data={{.DataDir}}"]
ports: [client]
read: {method: GET, path: "/{{.Key}}", absent: [404]}
write: {method: PUT, path: "/{{.Key}}", body: "{{.Value}}"}
