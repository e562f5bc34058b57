package etcd

import (
	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/harness/target"
)

// leaseBugs are the part of [upstreamBugs] that concerns leases.
var leaseBugs = []target.UpstreamBug{
	{
		Ref: "etcd#15247", About: "a leader whose disk hangs ends leases after it was deposed",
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
		ID: "etcd/reused-lease-id", Ref: unreported, About: "the expiry of a lease can end a new lease with the same ID",
		LastSeen: lastSeen, Narrow: true, When: precondition.ReusedLeaseID, AtMost: "5+120/h",
		Signatures: []string{"kv/wrong-answer/early-expiry-of-reused-id"},
	},
	{
		ID: "etcd/unapplied-grant", Ref: unreported, About: "a leader with a slow disk does not find a new lease",
		Link: "docs/project/findings.md#a-keep-alive-does-not-find-a-new-lease", LastSeen: lastSeen, MinNodes: 2,
		Signatures: []string{"kv/wrong-answer/early-expiry", "kv/wrong-answer/wrong-lease-state"},
	},
	{
		ID: "etcd#20615", Ref: "what remains of etcd#20615",
		About:    "despite the fix, a keep-alive can succeed although its lease expires meanwhile",
		LastSeen: lastSeen, Narrow: true, When: precondition.ExpiryDuringRenewal, AtMost: "5+3%",
		Signatures: []string{
			"lease/broken-lease/early-expiry-during-renewal", "lease/broken-lease/two-leases-during-renewal",
			"kv/wrong-answer/early-expiry-during-renewal",
		},
	},
	{
		ID: "etcd#15247", Ref: remainsOf15247, About: "despite the fix, a leader whose disk hung can end a lease early",
		LastSeen: lastSeen, Narrow: true, When: precondition.StalledRevoke, Signatures: earlyExpiry,
		AtMost: "20+10%", AtMostEpisodes: "1+35%",
	},
	{
		ID: "etcd#15247", Ref: remainsOf15247, About: "despite the fix, a deposed leader can end a lease early",
		LastSeen: lastSeen, Narrow: true, When: precondition.DeposedRevoke, AtMost: "10+20%", Signatures: earlyExpiry,
	},
	{
		ID: "etcd/late-promotion", Ref: remainsOf15247, About: "a follower that has just led can end leases",
		LastSeen: lastSeen, Narrow: true, When: precondition.LatePromotion, AtMost: "10+40%", Signatures: earlyExpiry,
	},
	{
		ID: "etcd/deposed-renewal", Ref: remainsOf15247,
		About:    "a deposed leader renews a lease, and its successor does not learn of that",
		LastSeen: lastSeen, Narrow: true, When: precondition.DeposedRenewal, AtMost: "10+5%", Signatures: earlyExpiry,
	},
}

const remainsOf15247 = "what remains of etcd#15247"

// earlyExpiry are the signatures of a lease that ends early while leadership changes.
var earlyExpiry = []string{
	"lease/broken-lease/early-expiry-in-handover", "lease/broken-lease/two-leases-in-handover",
	"kv/wrong-answer/early-expiry-in-handover",
}
