package etcd

import "github.com/sunder-dev/sunder/harness"

// UpstreamBugs implements [harness.Tracked].
func (t *Target) UpstreamBugs() ([]harness.UpstreamBug, []string) {
	return upstreamBugs, append([]string{t.Version}, t.Others...)
}

// upstreamBugs are the known bugs of etcd's releases that sunder can observe.
var upstreamBugs = []harness.UpstreamBug{
	{
		Ref: "etcd#22209", About: "keys-only ranges omit leases", Since: "v3.7.0", Narrow: true,
		Signatures: []string{"kv/wrong-answer/keys-only-without-lease"},
	},
	{
		Ref: "etcd#18667", About: "other members apply a transaction that one refuses for the revision of a range",
		Fixed: []string{"v3.7.0"}, Trigger: "revision-in-writing-txn",
		Signatures: []string{"kv/wrong-answer/refused-txn-applied-elsewhere"},
	},
	{
		Ref: "etcd#13871", About: "transactions refuse ranges of negative revisions", Narrow: true,
		Signatures: []string{"kv/wrong-answer/negative-revision-refused"},
	},
	{
		Ref: "etcd#22445", About: "transactions may put a key in an open-ended delete", Narrow: true,
		Signatures: []string{"kv/wrong-answer/accepted-put-in-open-ended-delete"},
	},
	{
		Ref: "etcd#16380", About: "nested transactions may put a key and then delete it", Narrow: true,
		Signatures: []string{"kv/wrong-answer/accepted-put-before-nested-delete"},
	},
	{
		Ref: "an unreported etcd bug", About: "ranges without a sort order are limited before they are sorted",
		Narrow: true, Signatures: []string{"kv/wrong-answer/limit-before-sort"},
	},
	{
		Ref: "etcd#15247", About: "a deposed leader can end a lease early", Narrow: true, Planted: "etcd-lease-of-deposed",
		Signatures: []string{
			"lease/broken-lease/early-expiry-in-handover", "lease/broken-lease/two-leases-in-handover",
			"kv/wrong-answer/early-expiry-in-handover",
		},
	},
}
