package consul

import "github.com/sunder-dev/sunder/harness/history"

// API implements [target.APIReporter].
func (t *Target) API() history.API {
	get := "GET /v1/kv/{key}"
	if t.Consistency != Default {
		get += "?" + string(t.Consistency)
	}
	read := history.Exchange{Request: get, Answer: `200, Value "{result}" (decoded), ModifyIndex {version}`, Absent: "404"}
	api := history.API{
		Promises: map[string]string{
			"lease": "A session lasts for at least its TTL after it was created or renewed. It is then invalidated, and " +
				"its keys are deleted.",
		},
		Calls: map[string]history.Exchange{
			"register/read":  read,
			"register/write": {Request: `PUT /v1/kv/{key}, body "{value}"`, Answer: "200, true"},
			"register/cas": {
				Request: get + `; if its Value is "{old}", PUT /v1/kv/{key}?cas=<its ModifyIndex>, body "{value}"`,
				Answer:  "200, true",
			},
			"lease/read": read,
			"lease/grant": {
				Request: `PUT /v1/session/create, with a TTL, Behavior "delete", LockDelay "0s" and no NodeChecks; ` +
					`PUT /v1/kv/{key}?acquire=<session {value}>, body "{value}"`,
				Answer: "200, true; {result}",
			},
			"lease/keepalive": {Request: "PUT /v1/session/renew/<session {value}>", Answer: "200; {result}"},
			"lease/revoke":    {Request: "PUT /v1/session/destroy/<session {value}>", Answer: "200"},
		},
	}
	if t.Consistency == Consistent {
		api.Promises["linear"] = "Every read has ?consistent, so the leader must confirm with a quorum that it still " +
			"leads. Unlike a default read, it must not be stale while the leadership changes."
	}
	return api
}
