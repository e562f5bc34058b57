package consul

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/libraries"
)

// UpstreamBugs implements [target.UpstreamBugLister].
func (t *Target) UpstreamBugs() ([]target.UpstreamBug, []string) {
	return slices.Concat(libraries.HashicorpRaftBugs, upstreamBugs), append([]string{t.version}, t.Others...)
}

// upstreamBugs are the known bugs of Consul's releases that sunder can observe. If one has no upstream issue, Ref
// names it in docs/project/findings.md.
var upstreamBugs = []target.UpstreamBug{
	{
		Ref: "consul/parent-tombstone", About: "the index of a listing goes back when a shorter prefix is deleted",
		Narrow: true, Signatures: []string{"tree/index-regression/after-parent-delete"},
	},
	{
		Ref: "consul/retried-expiry", About: "a leader retries a failed expiry although the session was renewed",
		Narrow: true, Planted: "consul-session-not-renewed",
		Signatures: []string{"lease/broken-lease/early-expiry-on-retry", "lease/broken-lease/two-leases-on-retry"},
	},
	{
		Ref: "consul/deposed-renewal", About: "a deposed leader renews a session, and its successor does not learn of that",
		Narrow: true, Planted: "consul-session-not-renewed",
		Signatures: []string{"lease/broken-lease/early-expiry-in-handover", "lease/broken-lease/two-leases-in-handover"},
	},
	{
		Ref: "consul/rate-handler-race", About: "a starting server sets a field of its rate limiter without a lock",
		Narrow: true, Signatures: []string{"log/panic/warning-data-race/rate-handler-allow-and-rate-handler-register"},
	},
	{
		Ref: "consul/late-renewal", About: "a session is renewed although its end has been proposed", Narrow: true,
		Signatures: []string{
			"lease/broken-lease/early-expiry-after-late-renewal", "lease/broken-lease/two-leases-after-late-renewal",
		},
	},
}
