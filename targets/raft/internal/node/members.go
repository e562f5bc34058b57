package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/targets/internal/kvserver"
	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// changeMembers returns the handler for a membership change, which only the leader accepts.
func (n *node) changeMembers(kind core.ChangeKind) func(context.Context, string) kvserver.Response {
	return func(ctx context.Context, member string) kvserver.Response {
		id, err := ParseID(member)
		if err != nil {
			return kvserver.Error(http.StatusBadRequest, err.Error())
		}
		if n.cfg.Peers[id.Place()] == "" {
			return kvserver.Error(http.StatusBadRequest, fmt.Sprintf("%v is not among the peers", id.Place()))
		}
		refused := make(chan error, 1)
		var term uint64
		n.do(func() {
			if ctx.Err() != nil {
				refused <- errors.New("the request expired before it was handled")
				return
			}
			term = n.raft.Term
			refused <- n.raft.Change(core.Change{Kind: kind, ID: id})
		})
		select {
		case err := <-refused:
			if err != nil {
				return kvserver.Error(http.StatusConflict, err.Error())
			}
		case <-n.ctx.Done():
			return kvserver.Indeterminate(stopping)
		}
		// If the leader has appended a later change, committing that one commits this one too. A leader that removes
		// itself steps down only after the commit.
		return n.await(ctx, func(s core.Status) bool {
			return s.Term == term && s.ChangedAt <= s.Committed && applied(kind, id, s.Members)
		})
	}
}

// applied reports whether m reflects a change.
func applied(kind core.ChangeKind, id core.ID, m core.Members) bool {
	switch kind {
	case core.AddLearner:
		return m.Learns(id) || m.Votes(id)
	case core.Promote:
		return m.Votes(id)
	default:
		return !m.Learns(id) && !m.Votes(id)
	}
}

func names(ids []core.ID) []string {
	list := make([]string, len(ids))
	for i, id := range ids {
		list[i] = id.String()
	}
	return list
}

// ParseID parses a server's name in the format of [core.ID.String].
func ParseID(name string) (core.ID, error) {
	place, incarnation, _ := strings.Cut(strings.TrimPrefix(name, "n"), ".")
	p, err := strconv.ParseUint(place, 10, 16)
	var i uint64
	if incarnation != "" && err == nil {
		i, err = strconv.ParseUint(incarnation, 10, 31)
	}
	id := core.NewID(uint16(p), int(i))
	if err != nil || p == 0 || id.String() != name {
		return core.None, fmt.Errorf("node %q: nodes are named n1, n2 and so on, and n1.1 replaces n1", name)
	}
	return id, nil
}
