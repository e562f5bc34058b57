package checkers_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/harness/history"
)

// A read that begins after a write has completed must not return the older value.
func ExampleRegistry_Run() {
	h, _, err := history.Read(strings.NewReader(`{"at":1,"process":0,"kind":"invoke","f":"write","key":"x","value":1}
{"at":2,"process":0,"kind":"ok","f":"write","key":"x","value":1}
{"at":3,"process":0,"kind":"invoke","f":"write","key":"x","value":2}
{"at":4,"process":0,"kind":"ok","f":"write","key":"x","value":2}
{"at":5,"process":1,"kind":"invoke","f":"read","key":"x"}
{"at":6,"process":1,"kind":"ok","f":"read","key":"x","value":1}
`), "example")
	if err != nil {
		log.Fatal(err)
	}
	results, err := checkers.Default().Run(context.Background(), h, []string{"linear"}, checkers.Defaults())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(checkers.Worst(results), results[0].Findings[0].Signature)
	// Output: invalid linear/stale-read
}

// nonEmpty requires that a history has events.
type nonEmpty struct{}

func (nonEmpty) Check(_ context.Context, h *history.History) checkers.Result {
	if h.Len() == 0 {
		return checkers.Result{Verdict: checkers.Unknown, Why: "the history is empty"}
	}
	return checkers.Result{Verdict: checkers.Valid, Why: "the history has events"}
}

func ExampleEntry() {
	registry := checkers.Default()
	registry["non-empty"] = checkers.Entry{
		About: "the history has events",
		New:   func(checkers.Options, string) checkers.Checker { return nonEmpty{} },
	}
	results, err := registry.Run(context.Background(), &history.History{}, []string{"non-empty"}, checkers.Options{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s is %s: %s\n", results[0].Checker, results[0].Verdict, results[0].Why)
	// Output: non-empty is unknown: the history is empty
}
