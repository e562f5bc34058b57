package etcd

import (
	"fmt"

	"github.com/sunder-dev/sunder/harness/history"
)

// API implements [target.APIReporter].
func (t *Target) API() history.API {
	const revision = "header.revision: {revision}"
	read := history.Exchange{
		Request: fmt.Sprintf(`KV.Range {key: "{key}", serializable: %t}`, t.Serializable),
		Answer:  `{kvs: [{value: "{result}", mod_revision: {version}}], ` + revision + "}",
		Absent:  "{kvs: [], " + revision + "}",
	}
	api := history.API{
		Promises: map[string]string{
			"lease": "A lease lasts for at least its TTL after LeaseGrant or LeaseKeepAlive, unless a client revokes it. " +
				"It then expires, and its keys are deleted.",
		},
		Calls: map[string]history.Exchange{
			"register/read":  read,
			"register/write": {Request: `KV.Put {key: "{key}", value: "{value}"}`, Answer: "{" + revision + "}"},
			"register/cas": {
				Request: `KV.Txn {compare: value("{key}") = "{old}", success: Put {key: "{key}", value: "{value}"}, ` +
					`failure: Range {key: "{key}"}}`,
				Answer: "{succeeded: true, " + revision + "}",
			},
			"lease/read": read,
			"lease/grant": {
				Request: `Lease.LeaseGrant {ID: 2^48+{value}, TTL: {ttl}}; KV.Txn {compare: create_revision("{key}") = 0, ` +
					`success: Put {key: "{key}", value: "{value}", lease: 2^48+{value}}}`,
				Answer: "{succeeded: true}; {result}",
			},
			"lease/keepalive": {Request: "Lease.LeaseKeepAlive {ID: 2^48+{value}}", Answer: "renewed; {result}"},
			"lease/revoke":    {Request: "Lease.LeaseRevoke {ID: 2^48+{value}}", Answer: "OK"},
		},
	}
	for f, method := range map[string]string{
		"put": "KV.Put", "delete": "KV.DeleteRange", "range": "KV.Range", "txn": "KV.Txn", "compact": "KV.Compact",
		"watch": "Watch.Watch", "grant": "Lease.LeaseGrant", "keepalive": "Lease.LeaseKeepAlive",
		"revoke": "Lease.LeaseRevoke", "ttl": "Lease.LeaseTimeToLive",
	} {
		api.Calls["kv/"+f] = history.Exchange{Request: method + " {value}", Answer: "{result}, " + revision}
	}
	return api
}
