package consul

import (
	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/harness/target"
)

// sessionBugs are the part of [upstreamBugs] that concerns sessions.
var sessionBugs = []target.UpstreamBug{
	{
		Ref: "consul/retried-expiry", About: "a renewed session ends early when the leader retries an old expiry",
		LastSeen: lastSeen, Narrow: true, When: precondition.RetriedExpiry, AtMost: "10+5%", Signatures: endedOnRetry,
	},
	{
		Ref: "consul/leftover-timer", About: "a renewed session ends early when a server that led briefly leads again",
		Link: "docs/project/findings.md#consulleftover-timer", MinNodes: 2,
		LastSeen: lastSeen, Narrow: true, When: precondition.LeftoverTimer, AtMost: "10+2%", Signatures: endedOnRetry,
	},
	{
		Ref: "consul/deposed-renewal", About: "a session ends early because a deposed leader confirmed its renewal",
		LastSeen: lastSeen, Narrow: true, When: precondition.DeposedRenewal, AtMost: "10+5%",
		Signatures: []string{"lease/broken-lease/early-expiry-in-handover", "lease/broken-lease/two-leases-in-handover"},
	},
	{
		Ref: "consul/late-renewal", About: "a renewal succeeds just after its session expired, and the session still ends",
		LastSeen: lastSeen, Narrow: true, When: precondition.LateRenewal, AtMost: "10+8%",
		Signatures: []string{
			"lease/broken-lease/early-expiry-after-late-renewal", "lease/broken-lease/two-leases-after-late-renewal",
		},
	},
}

// endedOnRetry are the signatures of a session that ends when a leader retries an expiry.
var endedOnRetry = []string{"lease/broken-lease/early-expiry-on-retry", "lease/broken-lease/two-leases-on-retry"}
