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
		Ref: "etcd#15247", About: "a deposed leader can end a lease early", Narrow: true, Planted: "etcd-lease-of-deposed",
		Signatures: []string{
			"lease/broken-lease/early-expiry-in-handover", "lease/broken-lease/two-leases-in-handover",
			"kv/wrong-answer/early-expiry-in-handover",
		},
	},
}
