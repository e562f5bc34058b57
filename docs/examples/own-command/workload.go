package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// counter is the workload: clients increment and read the sum.
type counter struct{ adds int } // the percentage of calls that are increments

func counterEntry() workload.Entry {
	return workload.Entry{
		About: "increments of one counter, and its sum",
		New: func(flags *flag.FlagSet) func(seed uint64) (workload.Workload, error) {
			adds := flags.Int("adds", 50, "how many of a hundred calls are increments")
			return func(uint64) (workload.Workload, error) {
				if *adds < 1 || *adds > 99 {
					return nil, fmt.Errorf("--adds: from 1 to 99, not %d", *adds)
				}
				return counter{*adds}, nil
			}
		},
	}
}

func (counter) Needs() []capability.Name { return []capability.Name{canCount} }

func (counter) Checkers() []string { return []string{"counter"} }

func (counter) Operations() []workload.Operation {
	return []workload.Operation{{F: "add"}, {F: "sum", ReadOnly: true}}
}

const key = "c"

func (c counter) Next(r *rand.Rand, _ workload.Turn) workload.Call {
	if r.IntN(100) < c.adds {
		return workload.Call{F: "add", Key: key}
	}
	return workload.Call{F: "sum", Key: key, ReadOnly: true}
}

// Final implements [workload.Finalizer]. A final read reveals lost increments.
func (counter) Final(int) []workload.Call {
	return []workload.Call{{F: "sum", Key: key, ReadOnly: true}}
}

func (counter) Invoke(ctx context.Context, c target.Client, call workload.Call) (workload.Answer, error) {
	if call.F == "add" {
		return workload.Answer{}, c.(*client).add(ctx)
	}
	n, err := c.(*client).sum(ctx)
	return workload.Answer{Value: json.RawMessage(fmt.Sprint(n))}, err
}
