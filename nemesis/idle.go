package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"reflect"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
)

// idle pauses the load. Leases then expire, and the newest write stays the newest while other faults act: a later write
// would repair some kinds of damage, such as a revision that has fallen.
var idle = newFamily(Family{
	About:    "pause all clients; canaries and open watches go on",
	Explicit: true,
	Deeds: fault.ActionKinds{"pause-clients": {
		About:       "keep clients from beginning calls",
		Maintenance: true,
		Settings:    reflect.TypeFor[idleSettings](),
		Impact: func(d fault.Action) (history.Impact, error) {
			_, err := fault.Settings[idleSettings](d)
			if err == nil && len(d.Nodes)+len(d.Links) > 0 {
				err = errors.New("the action takes no nodes and no links")
			}
			return history.Impact{Idle: true}, err
		},
		Do: func(ctx context.Context, in *fault.Injection, d fault.Action) error {
			s, err := fault.Settings[idleSettings](d)
			switch {
			case err != nil:
			case s.Except != "":
				in.RestrictClients(s.Except)
			default:
				in.PauseClients(ctx)
			}
			return err
		},
	}},
}, func(*rand.Rand, fault.View, string, string) *fault.Fault {
	return &fault.Fault{Family: "idle", Deeds: []fault.Action{{Kind: "pause-clients"}}}
})

type idleSettings struct {
	// Except names an operation that the clients go on calling, such as "delete".
	Except string `json:"except,omitempty"`
}
