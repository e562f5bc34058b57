package checkers_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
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
	results, err := checkers.Default().Run(context.Background(), h, []string{"linear"}, checking.DefaultOptions())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(checking.Worst(results), results[0].Findings[0].Signature)
	// Output: invalid linear/stale-read
}

// nonEmpty requires that a history has events.
type nonEmpty struct{}

func (nonEmpty) Check(_ context.Context, h *history.History) checking.Result {
	if h.Len() == 0 {
		return checking.Result{Verdict: checking.Unknown, Why: "the history is empty"}
	}
	return checking.Result{Verdict: checking.Valid, Why: "the history has events"}
}

func ExampleRegistry() {
	registry := checkers.Default()
	registry["non-empty"] = checking.Entry{
		About: "the history has events",
		New:   func(checking.Options, string) checking.Checker { return nonEmpty{} },
	}
	results, err := registry.Run(context.Background(), &history.History{}, []string{"non-empty"}, checking.Options{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s is %s: %s\n", results[0].Checker, results[0].Verdict, results[0].Why)
	// Output: non-empty is unknown: the history is empty
}
