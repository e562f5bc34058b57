package checkbench

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// workload writes about n calls of a correct system.
type workload func(s *simulation, n int)

// simulation writes a history as it goes, so that the benchmark stays small: on Linux, the peak memory of a child is
// at least that of its parent.
type simulation struct {
	*rand.Rand
	out *bufio.Writer // under log
	log *history.Log
	now time.Duration

	calls  int
	onCall func() // nil unless the history has the notes of a run
}

const clients = 20

var nodes = []string{"n1", "n2", "n3", "n4", "n5"}

// generate writes the history of a workload to a file.
func generate(t testing.TB, path string, w workload, n int) {
	file, err := os.Create(path)
	require.NoError(t, err)
	out := bufio.NewWriter(file)
	s := &simulation{Rand: rand.New(rand.NewPCG(1, 1)), out: out}
	s.log = history.NewLog(out, func() time.Duration {
		s.now += time.Duration(1 + s.IntN(500_000))
		return s.now
	})
	w(s, n)
	require.NoError(t, errors.Join(s.log.Err(), out.Flush(), file.Close()))
}

func text(format string, args ...any) json.RawMessage { return fmt.Appendf(nil, format, args...) }

func marshal(v any) json.RawMessage {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}

// call is an invocation, and the function that applies it and turns it into its completion.
type call struct {
	history.Event
	apply func(completion *history.Event)
}

func (s *simulation) invoke(c *call, process int) {
	s.calls++
	if s.onCall != nil {
		s.onCall()
	}
	c.Process, c.Kind = process, history.Invoke
	if c.Node == "" {
		c.Node = nodes[process%len(nodes)]
	}
	s.log.Append(c.Event)
	c.Kind = history.OK
}

// do makes a call that overlaps no other.
func (s *simulation) do(process int, c call) {
	s.invoke(&c, process)
	if c.apply != nil {
		c.apply(&c.Event)
	}
	s.log.Append(c.Event)
}

// concurrently makes n calls of busy clients. Each call takes effect at a random point of its interval. One in a
// hundred of those that may change something loses its answer.
func (s *simulation) concurrently(n int, next func() call) { s.crowd(clients, n, next) }

// crowd is concurrently with any number of clients.
func (s *simulation) crowd(clients, n int, next func() call) {
	open, retired := make([]*call, clients), make([]int, clients)
	for busy := 0; n > 0 || busy > 0; {
		switch i := s.IntN(clients); {
		case open[i] == nil && n > 0:
			c := next()
			s.invoke(&c, i+clients*retired[i])
			open[i], n, busy = &c, n-1, busy+1
		case open[i] == nil:
		case open[i].apply != nil:
			open[i].apply(&open[i].Event)
			open[i].apply = nil
		default:
			e := open[i].Event
			if e.F != "read" && e.Kind == history.OK && s.IntN(100) == 0 {
				e.Kind, e.Value, e.Stamp, e.Err = history.Info, nil, history.Stamp{}, "timeout"
				retired[i]++
			}
			s.log.Append(e)
			open[i], busy = nil, busy-1
		}
	}
}

func (s *simulation) note(process int, f, node string, value any) {
	s.log.Append(history.Event{Process: process, Kind: history.Note, F: f, Node: node, Value: marshal(value)})
}

func (s *simulation) phase(p history.Phase) { s.note(history.Controller, history.FPhase, "", p) }

// run adds the notes of a run to a workload. They grow with it: there is a status of each node for every 100 calls,
// and a fault and an election for every 2,000.
func run(w workload) workload {
	return func(s *simulation, n int) {
		s.note(history.Controller, history.FTest, "", history.Test{
			Version: 1, Nodes: nodes, Clients: clients, Checkers: []string{"stats"}, RecoverWithin: time.Minute,
		})
		term := uint64(0)
		leader := func() string { return nodes[int(term)%len(nodes)] }
		elect := func() {
			term++
			s.note(history.Observer, history.FClaim, leader(), history.Claim{Term: term, Source: "log"})
			for _, node := range nodes {
				stored := history.Stored{States: []history.HardState{{Term: term, Voted: true, For: leader()}}}
				for index := s.calls; index < s.calls+2000; index++ {
					stored.AddEntry(uint64(index), term, 0, nil)
				}
				s.note(history.Observer, history.FStored, node, stored)
			}
		}
		observe := func() {
			for _, node := range nodes {
				status := history.Status{
					Role: "follower", Term: term, Leader: leader(), Applied: uint64(s.calls), Hash: fmt.Sprint(s.calls),
				}
				if node == leader() {
					status.Role = "leader"
				}
				s.note(history.Observer, history.FStatus, node, status)
			}
		}
		nemesis := func(f string, invoke, ok json.RawMessage) {
			s.log.Append(history.Event{Process: history.Nemesis, Kind: history.Invoke, F: f, Value: invoke})
			s.log.Append(history.Event{Process: history.Nemesis, Kind: history.OK, F: f, Value: ok})
		}
		s.phase(history.PhaseLaunch)
		elect()
		s.phase(history.PhaseLoad)
		var heal json.RawMessage
		s.onCall = func() {
			switch id := s.calls / 2000; {
			case s.calls%2000 == 500 && s.calls+1000 < n:
				nemesis("pause",
					text(`{"id":%d,"lane":"mix","fault":{"family":"pause","nodes":[%[2]q]},"takes":{"down":[%[2]q]}}`, id, leader()),
					text(`{"id":%d,"evidence":{"paused":[%q]}}`, id, leader()))
				heal = text(`{"id":%d}`, id)
				elect()
			case s.calls%2000 == 1000 && heal != nil:
				nemesis(history.FHeal, heal, heal)
				heal = nil
			case s.calls%100 == 0:
				observe()
			}
		}
		w(s, n)
		s.onCall = nil
		s.phase(history.PhaseHeal)
		s.phase(history.PhaseRecover)
		observe()
		s.note(history.Controller, history.FRecovery, "", history.Recovery{Served: true})
		s.phase(history.PhaseFinal)
		s.note(history.Controller, history.FUpgrade, "", history.Upgrade{To: "v2"})
		s.note(history.Controller, history.FLast, "", history.Last{Calls: []history.LastCall{}, Nothing: true})
		s.phase(history.PhaseEnd)
	}
}
