// Command kv is a replicated key-value store on go.etcd.io/raft. That library has only the consensus protocol, so the
// store supplies storage, transport and state machine.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net/http"
	"strings"
	"time"
)

// command is an entry of the log.
type command struct {
	ID, Op, Key, Value, Old string
	Member                  uint64 // the Raft ID to add or remove
}

// result is the outcome of a command.
type result struct {
	Value *string `json:"value"` // the value that a read found
	Done  bool    `json:"done"`
}

// store is the state machine.
type store struct {
	Values  map[string]string
	Removed map[uint64]bool // the Raft IDs of former members, which must not return
}

func (s store) apply(c command) result {
	switch c.Op {
	case "put":
		s.Values[c.Key] = c.Value
	case "cas":
		if before, ok := s.Values[c.Key]; !ok || before != c.Old {
			return result{}
		}
		s.Values[c.Key] = c.Value
	case "delete":
		delete(s.Values, c.Key)
	case "add":
		return result{Done: !s.Removed[c.Member]} // a delayed request may follow the member's removal
	case "remove":
		s.Removed[c.Member] = true
	}
	return result{Done: true}
}

func (s store) get(key string) result {
	if value, ok := s.Values[key]; ok {
		return result{Value: &value, Done: true}
	}
	return result{Done: true}
}

func main() {
	name := flag.String("id", "", "this member: n1.0 at first, n1.1 for its replacement, and so on")
	all := flag.String("peers", "", "the first members, as n1.0=host:port,...; a replacement has the same address")
	client := flag.String("client", "", "where to listen for clients")
	data := flag.String("data", "", "data directory")
	reads := flag.String("reads", "quorum", "quorum to confirm reads with a quorum, or local (a bug)")
	flag.Parse()

	peers := map[uint64]string{}
	for peer := range strings.SplitSeq(*all, ",") {
		name, addr, _ := strings.Cut(peer, "=")
		id, err := parseID(name)
		if err != nil {
			log.Fatal(err)
		}
		peers[id] = addr
	}
	id, err := parseID(*name)
	if err != nil {
		log.Fatal(err)
	}

	n, err := start(id, peers, *data)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.ListenAndServe(*client, n.api(*reads == "local")))
}

// parseID returns the Raft ID of a member such as "n2.1", the first replacement of node 2. Raft forbids reusing an ID.
func parseID(name string) (uint64, error) {
	var number uint8
	var incarnation uint32
	if _, err := fmt.Sscanf(name, "n%d.%d", &number, &incarnation); err != nil || number == 0 {
		return 0, fmt.Errorf("%q is not a member, such as n1.0", name)
	}
	return uint64(incarnation)<<8 | uint64(number), nil
}

// numberOf returns the number of a member's node, which is also the ID of that node's first member.
func numberOf(id uint64) uint64 { return id & 0xff }

// requestTimeout is how long a client's call may take.
const requestTimeout = 2 * time.Second

func (n *node) api(localReads bool) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		n.answer(w, request{key: r.PathValue("key"), local: localReads})
	})
	mux.HandleFunc("POST /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		var c command
		if err := json.NewDecoder(r.Body).Decode(&c); err != nil || c.Op != "put" && c.Op != "cas" {
			http.Error(w, "the body must be a put or a cas", http.StatusBadRequest)
			return
		}
		c.Key = r.PathValue("key")
		n.answer(w, request{change: &c})
	})
	mux.HandleFunc("DELETE /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		n.answer(w, request{change: &command{Op: "delete", Key: r.PathValue("key")}})
	})
	mux.HandleFunc("POST /members/{id}", withMember(func(w http.ResponseWriter, id uint64) {
		n.answer(w, request{change: &command{Op: "add", Member: id}})
	}))
	mux.HandleFunc("DELETE /members/{id}", withMember(func(w http.ResponseWriter, id uint64) {
		n.answer(w, request{change: &command{Op: "remove", Member: id}})
	}))
	mux.HandleFunc("POST /transfer/{id}", withMember(func(w http.ResponseWriter, id uint64) {
		n.answer(w, request{transferTo: id})
	}))
	mux.HandleFunc("POST /snapshot", func(w http.ResponseWriter, _ *http.Request) {
		n.answer(w, request{snapshot: true})
	})
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(n.status.Load()) // the client may be gone
	})
	return mux
}

// withMember returns a handler for a path that names a member.
func withMember(handle func(w http.ResponseWriter, id uint64)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		id, err := parseID(r.PathValue("id"))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		handle(w, id)
	}
}

// answer executes a request. It returns 503 only if the request was never proposed, and 504 if the outcome is unknown.
func (n *node) answer(w http.ResponseWriter, r request) {
	r.done = make(chan outcome, 1)
	n.requests <- r
	select {
	case o := <-r.done:
		code := http.StatusOK
		switch {
		case o.dropped:
			code = http.StatusServiceUnavailable
		case !o.Done:
			code = http.StatusConflict
		}
		w.WriteHeader(code)
		_ = json.NewEncoder(w).Encode(o.result) // the client may be gone
	case <-time.After(requestTimeout):
		w.WriteHeader(http.StatusGatewayTimeout)
	}
}
