package consul

import (
	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/harness/target"
)

// sessionBugs are the part of [upstreamBugs] that concerns sessions.
var sessionBugs = []target.UpstreamBug{
	{
		Ref: "consul/retried-expiry", About: "a leader retries a failed expiry although the session was renewed",
		LastSeen: lastSeen, Narrow: true, When: precondition.RetriedExpiry, AtMost: "10+5%",
		Signatures: []string{"lease/broken-lease/early-expiry-on-retry", "lease/broken-lease/two-leases-on-retry"},
	},
	{
		Ref: "consul/deposed-renewal", About: "a deposed leader renews a session, and its successor does not learn of that",
		LastSeen: lastSeen, Narrow: true, When: precondition.DeposedRenewal, AtMost: "10+5%",
		Signatures: []string{"lease/broken-lease/early-expiry-in-handover", "lease/broken-lease/two-leases-in-handover"},
	},
	{
		Ref: "consul/late-renewal", About: "a session is renewed although its end has been proposed",
		LastSeen: lastSeen, Narrow: true, When: precondition.LateRenewal, AtMost: "10+8%",
		Signatures: []string{
			"lease/broken-lease/early-expiry-after-late-renewal", "lease/broken-lease/two-leases-after-late-renewal",
		},
	},
	{
		Ref: "consul/leftover-timer", About: "a server that led only briefly keeps a session's timer",
		Link:     "docs/project/findings.md#consulleftover-timer",
		LastSeen: lastSeen, MinNodes: 2, Signatures: []string{"lease/broken-lease/early-expiry"},
	},
}
