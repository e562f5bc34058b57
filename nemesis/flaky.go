package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// flaky repeatedly cuts and restores the links of nodes, like a loose cable (link flapping).
var flaky = newFamily(Family{
	About: "cut and restore links repeatedly, at short intervals",
	Aims:  anyNodesOrHolder,
	Rare:  true,
	Deeds: harness.Deeds{"flap": {
		About: "cut and restore links repeatedly, at short intervals",
		Needs: []harness.Capability{harness.LinkCut},
		Takes: func(d harness.Deed) (history.Takes, error) {
			if _, err := flapOf(d); err != nil {
				return history.Takes{}, err
			}
			if len(d.Links) == 0 || len(d.Nodes) > 0 {
				return history.Takes{}, errNeedsLinks
			}
			return history.Takes{Lossy: d.Links}, nil
		},
		Do: func(ctx context.Context, in *harness.Injection, d harness.Deed) error {
			f, err := flapOf(d)
			if err != nil {
				return err
			}
			return in.Flap(ctx, f, d.Links...)
		},
	}},
}, func(r *rand.Rand, v harness.View, _, sel string) *harness.Fault {
	sel = selector.Choose(r, v, sel, anyNodesOrHolder)
	return linkFault(v, "flaky", "", sel, selector.Nodes(r, v, sel), "flap", flapSettings{
		Cut: harness.Time(40 * time.Millisecond), Open: harness.Time(120 * time.Millisecond), Seed: r.Uint64() >> 11,
	})
})

type flapSettings struct {
	Cut  harness.Time `json:"cut"`  // the mean time for which the links are cut
	Open harness.Time `json:"open"` // the mean time for which they work
	Seed uint64       `json:"seed"` // randomizes the times; at most 53 bits, to be exact as a JSON number
}

// maxFlapMean is the maximum of both means, because the fault must be observed within two seconds.
const maxFlapMean = 400 * time.Millisecond

// flapOf parses the settings of a flap action.
func flapOf(d harness.Deed) (harness.Flap, error) {
	s, err := harness.Settings[flapSettings](d)
	for _, t := range []harness.Time{s.Cut, s.Open} {
		if err == nil && (t <= 0 || time.Duration(t) > maxFlapMean) {
			err = fmt.Errorf(`"cut" and "open" must be above 0s and at most %v, got %v`, maxFlapMean, time.Duration(t))
		}
	}
	return harness.Flap{Cut: time.Duration(s.Cut), Open: time.Duration(s.Open), Seed: s.Seed}, err
}
