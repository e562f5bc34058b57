package history_test

import (
	"fmt"
	"log"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

func ExampleRead() {
	const file = `{"at":0,"process":0,"kind":"invoke","f":"write","key":"x","value":1}
{"at":1000000,"process":1,"kind":"invoke","f":"read","key":"x"}
{"at":2000000,"process":1,"kind":"ok","f":"read","key":"x","value":1}
{"at":5000000,"process":0,"kind":"info","f":"write","key":"x","err":"timeout"}
`
	h, _, err := history.Read(strings.NewReader(file), "example")
	if err != nil {
		log.Fatal(err)
	}
	for call := range h.Calls() {
		fmt.Println(call.F(), call.Key(), "at", call.Begin(), call.Kind())
	}
	// Output:
	// write x at 0s info
	// read x at 1ms ok
}
