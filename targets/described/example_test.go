package described_test

import (
	"fmt"
	"log"

	"github.com/sunder-dev/sunder/targets/described"
)

// The result of New goes into the Target field of a test.
func ExampleParse() {
	d, err := described.Parse("store.yaml", []byte(`
program: sh
arguments: [./start-store.sh, '{{.Self.Addr "client"}}']
read: {method: GET, path: "/kv/{{.Key}}", absent: [404]}
write: {method: PUT, path: "/kv/{{.Key}}", body: "{{.Value}}"}
`))
	if err != nil {
		log.Fatal(err)
	}
	target, err := described.New(*d)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(d.Name, target.Ports())
	// Output: store [peer client]
}
