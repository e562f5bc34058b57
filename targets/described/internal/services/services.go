// Package services provides Maelstrom's services lin-kv, seq-kv, lww-kv and lin-tso to the programs of a cluster.
//
// The services run in sunder's own process, so that partitions and pauses of nodes do not affect them, as in Maelstrom.
// A [Hub] connects to each node's bridge, which forwards the program's requests.
package services

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
)

// The names of the services.
const (
	linKV  = "lin-kv"
	seqKV  = "seq-kv"
	lwwKV  = "lww-kv"
	linTSO = "lin-tso"
)

// Has reports whether a name is that of a service.
func Has(name string) bool { return name == linKV || name == seqKV || name == lwwKV || name == linTSO }

type request struct {
	Type   string          `json:"type"`
	MsgID  json.RawMessage `json:"msg_id"`
	Key    value           `json:"key"`
	Value  value           `json:"value"`
	From   value           `json:"from"`
	To     value           `json:"to"`
	Create bool            `json:"create_if_not_exists"`
}

type reply struct {
	Type      string          `json:"type"`
	InReplyTo json.RawMessage `json:"in_reply_to,omitempty"`
	Value     json.RawMessage `json:"value,omitempty"`
	TS        *uint64         `json:"ts,omitempty"`
	Code      int             `json:"code,omitempty"`
	Text      string          `json:"text,omitempty"`
}

// Maelstrom's error codes.
const (
	codeNotSupported       = 10
	codeMalformed          = 12
	codeKeyDoesNotExist    = 20
	codePreconditionFailed = 22
)

func failure(code int, format string, args ...any) reply {
	return reply{Type: "error", Code: code, Text: fmt.Sprintf(format, args...)}
}

// A value is JSON without spaces and with sorted fields, so that equal values have the same text. The empty value
// stands for a missing key.
type value string

const null value = "null"

func (v *value) UnmarshalJSON(text []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	var decoded any
	if err := decoder.Decode(&decoded); err != nil {
		return err
	}
	text, err := json.Marshal(decoded)
	*v = value(text)
	return err
}

// apply executes a request on the value of its key, and returns the new value, or "" if it stores none.
func (r request) apply(held value) (reply, value) {
	switch {
	case r.Type == "write":
		return reply{Type: "write_ok"}, r.Value
	case r.Type != "read" && r.Type != "cas":
		return failure(codeNotSupported, "unknown type %.40q", r.Type), ""
	case r.Type == "cas" && (held == r.From || held == "" && r.Create):
		return reply{Type: "cas_ok"}, r.To
	case held == "":
		return failure(codeKeyDoesNotExist, "the key does not exist"), ""
	case r.Type == "cas":
		return failure(codePreconditionFailed, "expected %.100s, but found %.100s", r.From, held), ""
	}
	return reply{Type: "read_ok", Value: json.RawMessage(held)}, ""
}

// state is the state of all services. The weak ones use the freedom that their models allow, so that a program which
// relies on more fails.
type state struct {
	rand *rand.Rand
	ts   uint64
	lin  map[value]value

	seq     map[value]value
	undo    []change       // the latest writes to seq, the oldest first
	writes  int            // to seq
	horizon map[string]int // by node: how many writes to seq it has seen

	replicas [2]map[value]stamped
	clocks   [2]uint64
}

type change struct{ key, old value }

type stamped struct {
	value value
	clock uint64
}

// maxStale is how many writes a read of seq-kv may miss.
const maxStale = 32

func newState() *state {
	return &state{
		rand: rand.New(rand.NewPCG(1, 1)), lin: map[value]value{}, seq: map[value]value{}, horizon: map[string]int{},
		replicas: [2]map[value]stamped{{}, {}},
	}
}

// handle executes the request of a node.
func (s *state) handle(service, node string, body []byte) (answer reply) {
	r := request{Key: null, Value: null, From: null, To: null}
	switch err := json.Unmarshal(body, &r); {
	case err != nil:
		answer = failure(codeMalformed, "%v", err)
	case service == linKV:
		var stored value
		answer, stored = r.apply(s.lin[r.Key])
		if stored != "" {
			s.lin[r.Key] = stored
		}
	case service == seqKV:
		answer = s.sequential(node, r)
	case service == lwwKV:
		answer = s.lastWriteWins(r)
	case service == linTSO && r.Type == "ts":
		answer = reply{Type: "ts_ok", TS: new(s.ts)}
		s.ts++
	default:
		answer = failure(codeNotSupported, "unknown type %.40q", r.Type)
	}
	answer.InReplyTo = r.MsgID
	return answer
}

// sequential answers a read from any recent state that is not older than the node's last one. Other requests use the
// latest state.
func (s *state) sequential(node string, r request) reply {
	held, missed := s.seq[r.Key], 0
	if r.Type == "read" {
		missed = s.rand.IntN(1 + min(len(s.undo), s.writes-s.horizon[node]))
	}
	for i := range missed {
		if c := s.undo[len(s.undo)-1-i]; c.key == r.Key {
			held = c.old
		}
	}
	answer, stored := r.apply(held)
	if stored != "" {
		s.undo = append(s.undo[max(0, len(s.undo)+1-maxStale):], change{r.Key, held})
		s.seq[r.Key] = stored
		s.writes++
	}
	s.horizon[node] = s.writes - missed
	return answer
}

// lastWriteWins sends a request to either replica. Before every other request on average, the replicas agree on the
// key's value with the higher Lamport timestamp.
func (s *state) lastWriteWins(r request) reply {
	if s.rand.IntN(2) == 0 {
		winner := s.replicas[0][r.Key]
		if other := s.replicas[1][r.Key]; other.clock > winner.clock {
			winner = other
		}
		for i, replica := range s.replicas {
			replica[r.Key], s.clocks[i] = winner, max(s.clocks[i], winner.clock)
		}
	}
	i := s.rand.IntN(len(s.replicas))
	answer, stored := r.apply(s.replicas[i][r.Key].value)
	if stored != "" {
		s.clocks[i]++
		s.replicas[i][r.Key] = stamped{stored, s.clocks[i]}
	}
	return answer
}
