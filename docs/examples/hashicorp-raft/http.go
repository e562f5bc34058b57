package main

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

const (
	timeout      = 5 * time.Second
	maxValueSize = 1 << 20
)

type server struct {
	raft *raft.Raft
	fsm  *fsm
}

func (s *server) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /kv/{key}", s.get)
	mux.HandleFunc("PUT /kv/{key}", s.put)
	mux.HandleFunc("DELETE /kv/{key}", s.delete)
	mux.HandleFunc("POST /join", s.join)
	mux.HandleFunc("POST /remove", s.remove)
	mux.HandleFunc("POST /transfer", s.transfer)
	mux.HandleFunc("POST /snapshot", s.snapshot)
	mux.HandleFunc("GET /status", s.status)
	return mux
}

func (s *server) get(w http.ResponseWriter, r *http.Request) {
	// The barrier goes through the log. It proves that we still lead and have applied every earlier write.
	if err := s.raft.Barrier(timeout).Error(); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable) // A read never has an effect.
		return
	}
	value, ok := s.fsm.get(r.PathValue("key"))
	if !ok {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", "text/plain")
	io.WriteString(w, value)
}

func (s *server) put(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValueSize))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c := command{Op: "put", Key: r.PathValue("key"), Value: string(value)}
	if query := r.URL.Query(); query.Has("old") {
		c.Op = "cas"
		c.Old = query.Get("old")
	}
	s.apply(w, c)
}

func (s *server) delete(w http.ResponseWriter, r *http.Request) {
	s.apply(w, command{Op: "delete", Key: r.PathValue("key")})
}

// apply sends c through the log and answers with its outcome.
func (s *server) apply(w http.ResponseWriter, c command) {
	var buf bytes.Buffer
	if err := gob.NewEncoder(&buf).Encode(c); err != nil {
		reply(w, err)
		return
	}
	future := s.raft.Apply(buf.Bytes(), timeout)
	if err := future.Error(); err != nil {
		reply(w, err)
		return
	}
	if matched := future.Response().(bool); !matched {
		http.Error(w, "the key does not hold the old value", http.StatusConflict)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

func (s *server) join(w http.ResponseWriter, r *http.Request) {
	id := raft.ServerID(r.FormValue("id"))
	addr := raft.ServerAddress(r.FormValue("addr"))
	if id == "" || addr == "" {
		http.Error(w, "id and addr are required", http.StatusBadRequest)
		return
	}
	reply(w, s.raft.AddVoter(id, addr, 0, timeout).Error())
}

func (s *server) remove(w http.ResponseWriter, r *http.Request) {
	reply(w, s.raft.RemoveServer(raft.ServerID(r.FormValue("id")), 0, timeout).Error())
}

func (s *server) transfer(w http.ResponseWriter, r *http.Request) {
	if s.raft.State() != raft.Leader {
		reply(w, raft.ErrNotLeader)
		return
	}
	target := r.FormValue("id")
	if target == *id {
		return // We lead already.
	}
	for _, member := range s.raft.GetConfiguration().Configuration().Servers {
		if string(member.ID) == target {
			reply(w, s.raft.LeadershipTransferToServer(member.ID, member.Address).Error())
			return
		}
	}
	http.Error(w, "no such member", http.StatusBadRequest)
}

func (s *server) snapshot(w http.ResponseWriter, r *http.Request) {
	if err := s.raft.Snapshot().Error(); !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		reply(w, err)
	}
}

func (s *server) status(w http.ResponseWriter, r *http.Request) {
	for {
		term := s.raft.CurrentTerm()
		role := strings.ToLower(s.raft.State().String())
		_, leader := s.raft.LeaderWithID()
		if s.raft.CurrentTerm() == term { // Otherwise the role may belong to another term.
			w.Header().Set("Content-Type", "application/json")
			json.NewEncoder(w).Encode(map[string]any{"role": role, "term": term, "leader": leader})
			return
		}
	}
}

// reply turns the outcome of a raft call into a status code.
func reply(w http.ResponseWriter, err error) {
	switch err {
	case nil:
		w.WriteHeader(http.StatusOK)
	case raft.ErrNotLeader, raft.ErrLeadershipTransferInProgress, raft.ErrEnqueueTimeout:
		// The request never reached the log, so the client can safely send it again.
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		// The outcome is unknown. After ErrLeadershipLost, for example, the next leader may still commit the entry.
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}
