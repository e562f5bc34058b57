package consul

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/target"
)

func TestAwaitLocal(t *testing.T) {
	const self, key = "/v1/agent/self", "/v1/kv/k"
	for name, tt := range map[string]struct {
		lastContact, read string
		cancelAt          string // the path of the request during which the caller gives up
		queried, answered bool
	}{
		"a follower":             {lastContact: "12ms", queried: true, answered: true},
		"the leader":             {lastContact: "0", queried: true, answered: true},
		"consistent reads":       {lastContact: "0", read: "?consistent", queried: true, answered: true},
		"stale reads":            {lastContact: "0", read: "?stale", queried: true, answered: true},
		"it would forward":       {lastContact: "never"},
		"ended before the query": {lastContact: "0", cancelAt: self},
		"ended during the query": {lastContact: "0", cancelAt: key, queried: true},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			queries := make(chan string, 1)
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == key {
					queries <- r.URL.RawQuery
				}
				switch r.URL.Path {
				case tt.cancelAt:
					cancel()
					<-r.Context().Done()
				case self:
					fmt.Fprintf(w, `{"Stats":{"raft":{"last_contact":%q}}}`, tt.lastContact)
				case key:
					w.Header().Set("X-Consul-Index", "8")
					fmt.Fprint(w, `[{"Value":"Nw==","ModifyIndex":8}]`)
				}
			}))
			defer server.Close()
			c := &nodeClient{base: strings.TrimPrefix(server.URL, "http://"), http: newHTTP(target.Access{}), read: tt.read}

			value, at, err := c.AwaitLocal(ctx, "k", 5, time.Minute)
			require.Equal(t, tt.answered, err == nil, err)
			require.Equal(t, tt.cancelAt == key, errors.Is(err, context.Canceled), err)
			require.Equal(t, tt.queried, len(queries) > 0)
			if tt.queried {
				require.Equal(t, "index=5&stale=&wait=1m0s", <-queries)
			}
			if tt.answered {
				require.Equal(t, "7", *value)
				require.Equal(t, uint64(8), at.Version)
			}
		})
	}
}
