package node

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/targets/internal/kvhttp"
	"github.com/sunder-dev/sunder/targets/internal/kvserver"
	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// Status is the response to GET /status.
type Status struct {
	ID     string `json:"id"`
	Role   string `json:"role"`
	Term   uint64 `json:"term"`
	Leader string `json:"leader,omitempty"` // the node name, without the incarnation
	// Voters and Learners are the latest membership, which may be uncommitted.
	Voters    []string `json:"voters"`
	Learners  []string `json:"learners,omitempty"`
	LastIndex uint64   `json:"last_index"`
	Commit    uint64   `json:"commit"`
	Applied   uint64   `json:"applied"`
	// Hash is the digest of the state at the index Applied.
	Hash uint64 `json:"hash,string"`
}

const stopping = "the node is stopping"

// handler serves the API of package kvhttp on every node; followers forward writes to the leader. It adds:
//
//	DELETE /kv/{key}              -> 200 Reply, 404 Reply
//	GET    /status                -> 200 Status
//	POST   /transfer              -> 200 once another node leads
//	POST   /members/{id}/lead     -> the same, with that voter as the recipient
//	POST   /snapshot              -> 200 once the node has stored a snapshot and compacted its log
//	PUT    /members/{id}          -> 200 once it is a learner or a voter
//	POST   /members/{id}/promote  -> 200 once it is a voter
//	DELETE /members/{id}          -> 200 once it is removed
//
// A transfer or membership change returns 409 if it was refused, for example because this node does not lead.
func (n *node) handler() http.Handler {
	admin := func(serve func(ctx context.Context, member string) kvserver.Response) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithTimeout(r.Context(), n.cfg.RequestTimeout)
			defer cancel()
			kvserver.JSON.Encode(w, serve(ctx, r.PathValue("id")))
		}
	}
	mux := kvserver.NewMux(kvserver.JSON, n.serve, kvserver.CAS, kvserver.Delete, kvserver.Txn)
	mux.HandleFunc("GET /status", n.handleStatus)
	mux.Handle("POST /transfer", admin(n.transfer))
	mux.Handle("POST /members/{id}/lead", admin(n.transfer))
	mux.Handle("POST /snapshot", admin(n.requestSnapshot))
	mux.Handle("PUT /members/{id}", admin(n.changeMembers(core.AddLearner)))
	mux.Handle("POST /members/{id}/promote", admin(n.changeMembers(core.Promote)))
	mux.Handle("DELETE /members/{id}", admin(n.changeMembers(core.Remove)))
	return mux
}

// status must be called only after the state is persisted. Otherwise a power failure could undo a reported term or
// index, which would look like a safety violation.
func (n *node) status() Status {
	s := n.raft.Status()
	out := Status{
		ID:        s.ID.String(),
		Role:      s.Role.String(),
		Term:      s.Term,
		LastIndex: s.LastIndex,
		Commit:    s.Committed,
		Applied:   n.store.Applied,
		Hash:      n.store.Hash,
		Voters:    names(s.Members.Voters),
		Learners:  names(s.Members.Learners),
	}
	if s.Leader != 0 {
		out.Leader = s.Leader.Place().String()
	}
	return out
}

func (n *node) handleStatus(w http.ResponseWriter, _ *http.Request) {
	status := make(chan Status, 1)
	n.do(func() { n.polls = append(n.polls, status) })
	select {
	case s := <-status:
		kvserver.WriteJSON(w, http.StatusOK, s)
	case <-n.ctx.Done():
		kvserver.JSON.Encode(w, kvserver.Refused(stopping))
	}
}

func (n *node) transfer(ctx context.Context, member string) kvserver.Response {
	start := (*core.Raft).Transfer
	if member != "" {
		id, err := ParseID(member)
		if err != nil {
			return kvserver.Error(http.StatusBadRequest, err.Error())
		}
		start = func(r *core.Raft) core.ID { return r.TransferTo(id) }
	}
	to := make(chan core.ID, 1)
	n.do(func() { to <- start(n.raft) })
	select {
	case id := <-to:
		if id == core.None {
			return kvserver.Error(http.StatusConflict, "it does not lead, or has no responsive follower")
		}
	case <-n.ctx.Done():
		return kvserver.Refused(stopping)
	}
	return n.await(ctx, func(s core.Status) bool { return s.Leader != core.None && s.Leader != s.ID })
}

func (n *node) requestSnapshot(ctx context.Context, _ string) kvserver.Response {
	taken := make(chan struct{})
	n.do(func() { n.asked = append(n.asked, taken) })
	select {
	case <-taken:
		return kvserver.Response{Code: http.StatusOK}
	case <-ctx.Done():
		return kvserver.Indeterminate("no snapshot was taken in time")
	case <-n.ctx.Done():
		return kvserver.Indeterminate(stopping)
	}
}

// await polls the node's state until it satisfies done.
func (n *node) await(ctx context.Context, done func(core.Status) bool) kvserver.Response {
	for {
		status := make(chan core.Status, 1)
		n.do(func() { status <- n.raft.Status() })
		select {
		case s := <-status:
			if done(s) {
				return kvserver.Response{Code: http.StatusOK}
			}
		case <-n.ctx.Done():
			return kvserver.Indeterminate(stopping)
		}
		if !wait.Sleep(ctx, time.Millisecond) {
			return kvserver.Indeterminate("the change did not complete in time")
		}
	}
}

// serve executes a key-value operation.
func (n *node) serve(ctx context.Context, r kvserver.Request) kvserver.Response {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.RequestTimeout)
	defer cancel()
	switch r.Op {
	case kvserver.Get:
		return n.read(ctx, r.Key, nil)
	case kvserver.Txn:
		steps, err := parseTxn(r.Value)
		if err != nil {
			return kvserver.Error(http.StatusBadRequest, "transaction: "+err.Error())
		}
		if !slices.ContainsFunc(steps, func(s step) bool { return s.f != stepRead }) {
			return n.read(ctx, "", steps)
		}
	}
	return n.change(ctx, command{Op: operation(r.Op), Key: r.Key, Value: r.Value, Old: r.Old})
}

// read serves a key, or a read-only transaction if txn is not nil.
func (n *node) read(ctx context.Context, key string, txn []step) kvserver.Response {
	requests := make(chan *readRequest, 1)
	var id uint64
	n.do(func() {
		var read *readRequest
		if c, ok := n.cache[key]; n.cfg.Bugs[readCache] && ok && txn == nil && time.Since(c.at) < cacheLife {
			read = &readRequest{answer: make(chan answer, 1)}
			read.answer <- answer{outcome: outcome{Done: true, Value: c.value}}
		} else {
			id, read = n.requests.addRead(key, txn)
			if n.raft.Read(id) {
				read.asked = time.Now()
			}
		}
		requests <- read
	})
	var read *readRequest
	select {
	case read = <-requests:
	case <-n.ctx.Done():
		return kvserver.Refused(stopping)
	}
	select {
	case a := <-read.answer:
		return kvserver.Result(kvserver.Get, a.outcome.Value != nil, kvhttp.Reply{Value: a.outcome.Value, Index: a.index})
	case <-ctx.Done():
		n.do(func() { delete(n.requests.reads, id) })
		return kvserver.Refused("no leader confirmed the read in time")
	case <-n.ctx.Done():
		return kvserver.Refused(stopping)
	}
}

// change replicates a command and waits for its outcome.
func (n *node) change(ctx context.Context, c command) kvserver.Response {
	changes := make(chan *change, 1)
	n.do(func() {
		if ctx.Err() != nil {
			return // the client has given up
		}
		c := c
		if n.cfg.Bugs[casComparesEarly] && c.Op == opCAS {
			if before := n.store.get(c.Key); before != nil && *before == c.Old {
				c.Op = opPut
			}
		}
		p, err := n.requests.addChange(c)
		if err != nil {
			n.log.Error("request dropped", "err", err)
			return
		}
		changes <- p // before submit, which may answer it
		n.submit(p)
	})
	var p *change
	select {
	case p = <-changes:
	case <-ctx.Done():
		return kvserver.Indeterminate("the node is busy")
	case <-n.ctx.Done():
		return kvserver.Indeterminate(stopping)
	}
	select {
	case a := <-p.answer:
		if a.refused {
			return kvserver.Refused("leadership was lost")
		}
		return kvserver.Result(kvserver.Op(c.Op), a.outcome.Done, kvhttp.Reply{Value: a.outcome.Value, Index: a.index})
	case <-ctx.Done():
		return n.giveUp(p)
	case <-n.ctx.Done():
		return kvserver.Indeterminate(stopping)
	}
}

// giveUp ends a write that timed out. It has certainly failed only if it was never proposed or forwarded.
func (n *node) giveUp(p *change) kvserver.Response {
	unsent := make(chan bool, 1)
	n.do(func() {
		n.requests.drop(p)
		unsent <- p.sent.IsZero()
	})
	select {
	case never := <-unsent:
		if never {
			return kvserver.Refused("there was no leader to hand the request to")
		}
	case <-n.ctx.Done():
	}
	return kvserver.Indeterminate("no answer in time: the request may or may not take effect")
}
