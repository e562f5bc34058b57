package etcd

import (
	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/harness/target"
)

// leaseBugs are the part of [upstreamBugs] that concerns leases.
var leaseBugs = []target.UpstreamBug{
	{
		Ref: "etcd#15247", About: "a renewed lease ends early after the leader's disk has hung",
		Fixed: []string{"v3.4.31", "v3.5.13"}, MinNodes: 2, Signatures: earlyExpiry,
	},
	{
		Ref: "etcd#17642", About: "a lease has centuries left during a change of leader", Narrow: true,
		Fixed: []string{"v3.4.32", "v3.5.14"}, Signatures: []string{"kv/wrong-answer/remaining-ttl-too-long"},
	},
	{
		Ref: "etcd#20615", About: "a lease can be renewed after its revocation",
		Fixed:      []string{"v3.4.38", "v3.5.23", "v3.6.5"},
		Signatures: []string{"kv/wrong-answer/wrong-lease-state", "lease/broken-lease/renewed-after-end"},
	},
	{
		ID: "etcd/reused-lease-id", Ref: unreported, About: "a new lease ends early if one with its ID has just expired",
		LastSeen: lastSeen, Narrow: true, When: precondition.ReusedLeaseID, AtMost: "5+120/h",
		Signatures: []string{"kv/wrong-answer/early-expiry-of-reused-id"},
	},
	{
		ID: "etcd/fast-keepalive", Ref: unreported, Since: "v3.7.0",
		About:    "a keep-alive is told that a new lease is gone, if one with its ID has just expired",
		Link:     "docs/project/findings.md#a-keep-alive-finds-the-previous-lease-with-its-id",
		LastSeen: lastSeen, MinNodes: 2, Narrow: true, When: precondition.FastRefusal, AtMost: "5+120/h",
		Signatures: []string{"kv/wrong-answer/new-lease-reported-gone"},
	},
	{
		ID: "etcd/unapplied-grant", Ref: unreported,
		About: "a keep-alive is told that a new lease is gone, if the leader's disk is slow",
		Link:  "docs/project/findings.md#a-keep-alive-does-not-find-a-new-lease", LastSeen: lastSeen, MinNodes: 2,
		Signatures: []string{"kv/wrong-answer/early-expiry", "kv/wrong-answer/wrong-lease-state"},
	},
	{
		ID: "etcd#20615", Ref: "what remains of etcd#20615",
		About:    "a keep-alive succeeds just as its lease expires, and the lease still ends",
		LastSeen: lastSeen, Narrow: true, When: precondition.ExpiryDuringRenewal, AtMost: "5+3%",
		Signatures: []string{
			"lease/broken-lease/early-expiry-during-renewal", "lease/broken-lease/two-leases-during-renewal",
			"kv/wrong-answer/early-expiry-during-renewal",
		},
	},
	{
		ID: "etcd#15247", Ref: remainsOf15247, About: "a renewed lease still ends early after the leader's disk has hung",
		LastSeen: lastSeen, Narrow: true, When: precondition.StalledRevoke, Signatures: earlyExpiry,
		AtMost: "20+10%", AtMostEpisodes: "1+35%",
	},
	{
		ID: "etcd#15247", Ref: remainsOf15247, About: "a renewed lease ends early when a paused leader resumes",
		LastSeen: lastSeen, Narrow: true, When: precondition.DeposedRevoke, AtMost: "10+20%", Signatures: earlyExpiry,
	},
	{
		ID: "etcd#15247", Ref: remainsOf15247, About: "a renewed lease ends early just after a change of leader",
		LastSeen: lastSeen, Narrow: true, When: precondition.QueuedRevoke, Signatures: earlyExpiry,
		AtMost: "10+2%", AtMostEpisodes: "1+5%",
	},
	{
		ID: "etcd/late-promotion", Ref: remainsOf15247, About: "renewed leases end early after a member has led briefly",
		LastSeen: lastSeen, Narrow: true, When: precondition.LatePromotion, AtMost: "10+40%", Signatures: earlyExpiry,
	},
	{
		ID: "etcd/deposed-renewal", Ref: remainsOf15247,
		About:    "a lease ends early because a deposed leader confirmed its renewal",
		LastSeen: lastSeen, Narrow: true, When: precondition.DeposedRenewal, AtMost: "10+5%", Signatures: earlyExpiry,
	},
}

const remainsOf15247 = "what remains of etcd#15247"

// earlyExpiry are the signatures of a lease that ends early while leadership changes.
var earlyExpiry = []string{
	"lease/broken-lease/early-expiry-in-handover", "lease/broken-lease/two-leases-in-handover",
	"kv/wrong-answer/early-expiry-in-handover",
}
