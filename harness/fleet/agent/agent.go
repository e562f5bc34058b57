// Package agent serves the command "sunder agent", which sets the impairments of a node's incoming links, counts their
// traffic, and sends probes over its outgoing links. No fleet uses it; it stays for programs that call its API.
//
// Its API is HTTP, and each request carries the token of the run. A request that changes links names the senders by
// their addresses and always describes all links to the node, so it is idempotent. These requests are numbered, so that
// one that timed out and arrives late is refused.
//
//	PUT  /links    {"number": 3, "links": {"10.7.0.3": {"drop": true}}}      links that are not named are healthy
//	GET  /links    {"10.7.0.3": {"passed": 1, "dropped": 2}, ...}            in bytes
//	POST /probe    {"10.7.0.3": 17, ...}     sends a datagram with the number to each; returns the times of sending
//	POST /arrived  [17, ...]                 returns when each of these probes arrived, if it did
//	GET  /lacks    ["link.delay", ...]       the capabilities that the kernel lacks
//
// The times of /probe and /arrived are those of the kernel's monotonic clock, in nanoseconds.
package agent

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/node"
)

// Port is where an agent listens: TCP for the API, UDP for other agents' probes.
const Port = 7077

// TokenEnv is the environment variable with the token that every request must carry.
const TokenEnv = "SUNDER_AGENT_TOKEN"

// Firewall applies impairments to a node's incoming links.
type Firewall interface {
	// Set sets the impairments of all incoming links atomically. A link that is not named is healthy.
	Set(links map[netip.Addr]node.Impairment) error
	// Traffic returns the counters of each link, by sender.
	Traffic() (map[netip.Addr]node.Traffic, error)
}

// Config configures an agent.
type Config struct {
	Listen netip.AddrPort
	// Peers are the addresses of the other nodes of the run. The agent never uses any other address.
	Peers []netip.Addr
	Token string
	// Lacks are the link capabilities that the kernel does not support.
	Lacks []capability.Name
}

// Validate reports everything that is wrong with the configuration.
func (c Config) Validate() error {
	var errs []error
	if !c.Listen.IsValid() {
		errs = append(errs, errors.New("an agent needs an address to listen on"))
	}
	if c.Token == "" {
		errs = append(errs, fmt.Errorf("an agent needs a token, in %s", TokenEnv))
	}
	for _, p := range c.Peers {
		if !p.Is4() {
			errs = append(errs, fmt.Errorf("peer %s has no IPv4 address", p))
		}
	}
	return errors.Join(errs...)
}

// Run serves until ctx ends.
func Run(ctx context.Context, c Config, fw Firewall) error {
	if err := c.Validate(); err != nil {
		return err
	}
	var listen net.ListenConfig
	probes, err := nodehost.ListenProbes(c.Listen, c.Peers)
	if err != nil {
		return err
	}
	defer probes.Close()
	api, err := listen.Listen(ctx, "tcp", c.Listen.String())
	if err != nil {
		return err
	}
	server := &http.Server{Handler: handler(c, fw, probes), ReadHeaderTimeout: 5 * time.Second}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(api); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// linksRequest is the body of PUT /links.
type linksRequest struct {
	Number uint64                         `json:"number"`
	Links  map[netip.Addr]node.Impairment `json:"links"`
}

// Shaped is the answer to PUT /links. InForce is when the change took effect, in nanoseconds since 1970.
type Shaped struct {
	InForce int64 `json:"in_force"`
}

func handler(c Config, fw Firewall, probes *nodehost.Probes) http.Handler {
	var mu sync.Mutex
	var last uint64 // the number of the last request that was applied
	mux := http.NewServeMux()
	mux.HandleFunc("PUT /links", func(w http.ResponseWriter, r *http.Request) {
		var request linksRequest
		if !read(w, r, &request) {
			return
		}
		for from, i := range request.Links {
			if !slices.Contains(c.Peers, from) {
				refuse(w, fmt.Errorf("%s is not a peer", from))
				return
			}
			if err := i.Validate(); err != nil {
				refuse(w, fmt.Errorf("from %s: %w", from, err))
				return
			}
		}
		mu.Lock()
		defer mu.Unlock()
		if request.Number <= last {
			refuse(w, fmt.Errorf("request %d arrived after request %d", request.Number, last))
			return
		}
		last = request.Number
		if err := fw.Set(request.Links); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		answer(w, Shaped{InForce: time.Now().UnixNano()})
	})
	mux.HandleFunc("GET /links", func(w http.ResponseWriter, _ *http.Request) {
		traffic, err := fw.Traffic()
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		answer(w, traffic)
	})
	mux.HandleFunc("POST /probe", func(w http.ResponseWriter, r *http.Request) {
		var numbers map[netip.Addr]uint64
		if !read(w, r, &numbers) {
			return
		}
		sent, err := probes.Send(numbers)
		if err != nil {
			refuse(w, err)
			return
		}
		answer(w, sent)
	})
	mux.HandleFunc("POST /arrived", func(w http.ResponseWriter, r *http.Request) {
		var numbers []uint64
		if read(w, r, &numbers) {
			answer(w, probes.Arrived(numbers))
		}
	})
	mux.HandleFunc("GET /lacks", func(w http.ResponseWriter, _ *http.Request) { answer(w, c.Lacks) })
	return guard(c.Token, mux)
}

// guard refuses requests without the token.
func guard(token string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		said, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		if !ok || subtle.ConstantTimeCompare([]byte(said), []byte(token)) != 1 {
			http.Error(w, "this agent needs its token", http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}

const maxBody = 64 << 10

func read(w http.ResponseWriter, r *http.Request, v any) bool {
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBody))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		refuse(w, err)
		return false
	}
	return true
}

func refuse(w http.ResponseWriter, err error) { http.Error(w, err.Error(), http.StatusBadRequest) }

func answer(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // it fails only if the client is gone
}
