package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// flaky repeatedly cuts and restores the links of nodes, like a loose cable (link flapping).
var flaky = newFamily(Family{
	About:     "cut and restore links repeatedly, at short intervals",
	Selectors: anyNodesOrHolder,
	Rare:      true,
	Deeds: fault.ActionKinds{"flap": {
		About:    "cut and restore links repeatedly, at short intervals",
		Needs:    []capability.Name{capability.LinkCut},
		OnLinks:  true,
		Settings: reflect.TypeFor[flapSettings](),
		Impact: func(d fault.Action) (history.Impact, error) {
			if _, err := flapOf(d); err != nil {
				return history.Impact{}, err
			}
			if len(d.Links) == 0 || len(d.Nodes) > 0 {
				return history.Impact{}, errNeedsLinks
			}
			return history.Impact{Lossy: d.Links}, nil
		},
		Do: func(ctx context.Context, in *fault.Injection, d fault.Action) error {
			f, err := flapOf(d)
			if err != nil {
				return err
			}
			return in.Flap(ctx, f, d.Links...)
		},
	}},
}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
	sel = selector.Choose(r, v, sel, anyNodesOrHolder)
	return linkFault(v, "flaky", "", sel, selector.Nodes(r, v, sel), "flap", flapSettings{
		Cut: fault.Duration(40 * time.Millisecond), Open: fault.Duration(120 * time.Millisecond), Seed: r.Uint64() >> 11,
	})
})

type flapSettings struct {
	Cut  fault.Duration `json:"cut"`  // the mean time for which the links are cut, at most 400ms
	Open fault.Duration `json:"open"` // the mean time for which they work, at most 400ms
	Seed uint64         `json:"seed"` // randomizes the times; at most 53 bits, to be exact as a JSON number
}

// maxFlapMean is the maximum of both means, because the fault must be observed within two seconds.
const maxFlapMean = 400 * time.Millisecond

// flapOf parses the settings of a flap action.
func flapOf(d fault.Action) (node.Flap, error) {
	s, err := fault.Settings[flapSettings](d)
	for _, t := range []fault.Duration{s.Cut, s.Open} {
		if err == nil && (t <= 0 || time.Duration(t) > maxFlapMean) {
			err = fmt.Errorf(`"cut" and "open" must be above 0s and at most %v, got %v`, maxFlapMean, time.Duration(t))
		}
	}
	return node.Flap{Cut: time.Duration(s.Cut), Open: time.Duration(s.Open), Seed: s.Seed}, err
}
