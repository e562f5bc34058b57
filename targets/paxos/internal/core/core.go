// Package core implements Multi-Paxos and single-decree Paxos (Lamport, Paxos Made Simple, 2001) for a key-value store.
//
// In Multi-Paxos, one instance of Paxos decides each slot of a log. The leader runs phase 1 once for all slots, and
// then needs only phase 2 for each command. Reads also go through the log. Planted bugs are switches beside the correct
// code.
package core

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/targets/internal/member"
)

// Times, in ticks.
const (
	AliveEvery = 4  // the interval between a leader's heartbeats
	Silence    = 25 // the minimum election timeout; each is random, up to twice as long
)

// Bug names a planted bug.
type Bug string

// The classic bugs of Paxos implementations.
const (
	// ForgetPromise loses an acceptor's promise on restart.
	ForgetPromise Bug = "forget-promise"
	// OwnValue makes a new leader ignore the value accepted with the highest ballot.
	OwnValue Bug = "own-value"
	// ReuseBallot omits the proposer from ballots, so that two members use the same one.
	ReuseBallot Bug = "reuse-ballot"
	// MixedQuorum counts promises for different ballots together.
	MixedQuorum Bug = "mixed-quorum"
	// FewLearn treats a value as chosen with one acceptance less than a majority.
	FewLearn Bug = "few-learn"
)

// Bugs returns all planted bugs.
func Bugs() []Bug { return []Bug{ForgetPromise, OwnValue, ReuseBallot, MixedQuorum, FewLearn} }

// A ballot is a proposal number. It combines a round and the proposer, so that no two members use the same one.
type ballot uint64

func (p *Paxos) ballotOf(round uint64) ballot {
	if p.has(ReuseBallot) {
		return ballot(round * uint64(len(p.names)))
	}
	return ballot(round*uint64(len(p.names)) + uint64(slices.Index(p.names, p.id)))
}

func (p *Paxos) roundOf(b ballot) uint64 { return uint64(b) / uint64(len(p.names)) }

// A command is the value of a log slot. An Empty command is a no-op.
type command struct {
	From  string         `json:"from,omitempty"` // the member whose client waits for it
	Boot  uint64         `json:"boot,omitempty"` // that member's incarnation
	What  member.Request `json:"what"`
	Empty bool           `json:"empty,omitempty"`
}

// accepted is a value that an acceptor has accepted.
type accepted struct {
	Ballot ballot  `json:"ballot"`
	Value  command `json:"value"`
}

// memory is a member's persistent state.
type memory struct {
	Promised ballot            `json:"promised"` // it accepts no lower ballot
	Round    uint64            `json:"round"`    // the highest round that it has started
	Boot     uint64            `json:"boot"`     // the number of starts
	Accepted map[int]accepted  `json:"accepted"` // by slot
	Chosen   map[int]command   `json:"chosen"`   // by slot, from Applied on
	Applied  int               `json:"applied"`  // the number of applied slots
	State    map[string]string `json:"state"`
	Hash     uint64            `json:"hash"` // a digest of the applied commands
}

// kind is the type of a message.
type kind string

const (
	prepare     kind = "prepare" // phase 1a
	promise     kind = "promise" // phase 1b, with the accepted values
	refuse      kind = "refuse"  // the acceptor has promised a higher ballot
	accept      kind = "accept"  // phase 2a
	acknowledge kind = "took"    // phase 2b
	alive       kind = "alive"   // a heartbeat, with the number of chosen slots
	behind      kind = "behind"  // the sender lacks the chosen values from a slot on
	chosen      kind = "chosen"  // a snapshot of the applied state
	forward     kind = "forward" // a client's command for the leader
	result      kind = "result"  // the answer to a forwarded command
)

type message struct {
	Kind     kind             `json:"kind"`
	Ballot   ballot           `json:"ballot,omitempty"`
	Slot     int              `json:"place,omitempty"`
	Upto     int              `json:"upto,omitempty"` // the number of chosen slots
	Value    command          `json:"value,omitzero"`
	Accepted map[int]accepted `json:"accepted,omitempty"`
	Chosen   map[int]command  `json:"chosen,omitempty"`
	Snapshot *memory          `json:"snapshot,omitempty"`
	Answer   *member.Answer   `json:"answer,omitempty"`
	Boot     uint64           `json:"boot,omitempty"`
}

// Paxos is one member of Multi-Paxos: a proposer, an acceptor and a learner.
type Paxos struct {
	id     string
	names  []string
	bugs   []Bug
	rand   *rand.Rand
	memory memory

	leader  string // the last known leader
	ballot  ballot // its own current ballot
	leads   bool
	timer   int
	limit   int
	learned int // as leader, the number of slots known to be chosen

	promises map[string]map[int]accepted // the promises for its ballot, by member
	acks     map[int]map[string]bool     // the members that accepted its proposal, by slot
	values   map[int]command             // its proposals, by slot
	next     int                         // as leader, the first free slot

	effects member.Effects
	changed bool
}

// New returns a member. After a restart, remembered is its persistent state.
func New(id string, members []string, seed uint64, bugs []Bug, remembered json.RawMessage) (*Paxos, error) {
	p := &Paxos{
		id: id, names: slices.Sorted(slices.Values(members)), bugs: bugs,
		memory: memory{Accepted: map[int]accepted{}, Chosen: map[int]command{}, State: map[string]string{}},
	}
	if remembered != nil {
		if err := json.Unmarshal(remembered, &p.memory); err != nil {
			return nil, err
		}
	}
	p.memory.Boot++
	if p.has(ForgetPromise) {
		p.memory.Promised = 0
	}
	p.rand = rand.New(rand.NewPCG(seed, p.memory.Boot<<16+uint64(rank(id))))
	p.resetTimer()
	p.changed = true
	return p, nil
}

func rank(member string) int {
	n, _ := strconv.Atoi(strings.TrimLeft(member, "n")) // only used to vary the seed
	return n
}

func (p *Paxos) has(b Bug) bool { return slices.Contains(p.bugs, b) }

func (p *Paxos) majority() int { return len(p.names)/2 + 1 }

// resetTimer restarts the election timeout.
func (p *Paxos) resetTimer() {
	p.timer, p.limit = 0, Silence+p.rand.IntN(Silence)
}

// Status implements [member.Core].
func (p *Paxos) Status() member.Status {
	s := member.Status{
		ID: p.id, Role: "follower", Term: uint64(p.memory.Promised), Leader: p.leader, Applied: uint64(p.memory.Applied),
		Hash: fmt.Sprintf("%016x", p.memory.Hash),
	}
	if p.leads {
		s.Role, s.Term, s.Leader = "leader", uint64(p.ballot), p.id
	}
	return s
}

func (p *Paxos) send(to string, m message) {
	p.effects.Send = append(p.effects.Send, member.To(to, m))
}

// toAll sends m to all members including this one, which is an acceptor too.
func (p *Paxos) toAll(m message) {
	p.toOthers(m)
	p.handle(p.id, m)
}

// flush returns and clears the accumulated effects.
func (p *Paxos) flush() member.Effects {
	e := p.effects
	p.effects = member.Effects{}
	if p.changed {
		e.Remember, _ = json.Marshal(p.memory) // plain data always marshals
		p.changed = false
	}
	return e
}

// window limits the slots retransmitted per heartbeat. Without it, retransmissions would swamp a busy member.
const window = 32

// Tick implements [member.Core].
func (p *Paxos) Tick() member.Effects {
	p.timer++
	switch {
	case p.leads && p.timer >= AliveEvery:
		p.timer = 0
		for slot := p.learned; slot < min(p.next, p.learned+window); slot++ { // retransmit, in case of loss
			p.toOthers(message{Kind: accept, Ballot: p.ballot, Slot: slot, Value: p.values[slot], Upto: p.learned})
		}
		p.toOthers(message{Kind: alive, Ballot: p.ballot, Upto: p.learned})
	case !p.leads && p.timer >= p.limit:
		p.campaign()
	}
	return p.flush()
}

func (p *Paxos) toOthers(m message) {
	for _, name := range p.names {
		if name != p.id {
			p.send(name, m)
		}
	}
}

// campaign starts phase 1 with a ballot above all known ones.
func (p *Paxos) campaign() {
	p.memory.Round = max(p.memory.Round, p.roundOf(p.memory.Promised)) + 1
	p.changed = true
	p.ballot, p.leader = p.ballotOf(p.memory.Round), ""
	if p.promises == nil || !p.has(MixedQuorum) {
		p.promises = map[string]map[int]accepted{}
	}
	p.resetTimer()
	p.toAll(message{Kind: prepare, Ballot: p.ballot, Slot: p.memory.Applied})
}

// Receive implements [member.Core].
func (p *Paxos) Receive(from string, text json.RawMessage) member.Effects {
	var m message
	if json.Unmarshal(text, &m) == nil && slices.Contains(p.names, from) {
		p.handle(from, m)
	}
	return p.flush()
}

func (p *Paxos) handle(from string, m message) {
	switch m.Kind {
	case prepare:
		p.onPrepare(from, m)
	case promise:
		p.onPromise(from, m)
	case refuse:
		p.onRefuse(m)
	case accept:
		p.onAccept(from, m)
	case acknowledge:
		p.onAccepted(from, m)
	case alive:
		if m.Ballot >= p.memory.Promised {
			p.follow(from, m)
		}
	case behind:
		p.sendSnapshot(from, m.Slot)
	case chosen:
		p.learn(m)
	case forward:
		p.propose(m.Value)
	case result:
		if m.Answer != nil && m.Boot == p.memory.Boot {
			p.effects.Answers = append(p.effects.Answers, *m.Answer)
		}
	}
}

// reply sends m, or handles it immediately if it is addressed to this member.
func (p *Paxos) reply(to string, m message) {
	if to == p.id {
		p.handle(p.id, m)
		return
	}
	p.send(to, m)
}

// onPrepare promises the ballot, unless a higher one is promised (phase 1b).
func (p *Paxos) onPrepare(from string, m message) {
	if m.Ballot < p.memory.Promised {
		p.reply(from, message{Kind: refuse, Ballot: p.memory.Promised})
		return
	}
	if m.Ballot > p.memory.Promised {
		p.memory.Promised, p.changed = m.Ballot, true
		if from != p.id {
			p.leads = false
			p.resetTimer()
		}
	}
	had := map[int]accepted{}
	for slot, a := range p.memory.Accepted {
		if slot >= m.Slot {
			had[slot] = a
		}
	}
	if m.Slot < p.memory.Applied {
		p.sendSnapshot(from, m.Slot) // so that it does not propose for slots that are already chosen
	}
	p.reply(from, message{Kind: promise, Ballot: m.Ballot, Accepted: had, Upto: p.memory.Applied})
}

// onPromise counts promises. With a majority, the member leads and re-proposes every value that may have been chosen
// (phase 2a).
func (p *Paxos) onPromise(from string, m message) {
	if m.Ballot != p.ballot && !p.has(MixedQuorum) || p.leads || p.promises == nil {
		return
	}
	if m.Upto > p.memory.Applied {
		return // the acceptor has discarded chosen slots and sent a snapshot; retry after installing it
	}
	p.promises[from] = m.Accepted
	if len(p.promises) < p.majority() {
		return
	}
	p.leads, p.leader, p.timer = true, p.id, 0
	p.effects.Leads = uint64(p.ballot)
	p.acks, p.values = map[int]map[string]bool{}, map[int]command{}
	p.learned, p.next = p.memory.Applied, p.memory.Applied
	highest := map[int]accepted{}
	for _, name := range slices.Sorted(maps.Keys(p.promises)) {
		for slot, a := range p.promises[name] {
			if h, ok := highest[slot]; !ok || a.Ballot > h.Ballot {
				highest[slot] = a
			}
			p.next = max(p.next, slot+1)
		}
	}
	p.promises = nil
	upto := p.next
	p.next = p.learned
	for slot := p.learned; slot < upto; slot++ {
		value := command{Empty: true}
		if h, ok := highest[slot]; ok && !p.has(OwnValue) {
			value = h.Value
		}
		p.proposeNext(value)
	}
	p.proposeNext(command{Empty: true}) // a no-op, so that chosen values are learned even without requests
}

// proposeNext proposes a value for the next free slot.
func (p *Paxos) proposeNext(value command) {
	slot := p.next
	p.next++
	p.values[slot], p.acks[slot] = value, map[string]bool{}
	p.toAll(message{Kind: accept, Ballot: p.ballot, Slot: slot, Value: value, Upto: p.learned})
}

// onRefuse abandons the ballot if another member has a higher one.
func (p *Paxos) onRefuse(m message) {
	if m.Ballot > p.ballot {
		p.memory.Round, p.changed = max(p.memory.Round, p.roundOf(m.Ballot)), true
		p.giveUp()
	}
}

// giveUp abandons this member's ballot.
func (p *Paxos) giveUp() {
	p.leads = false
	if !p.has(MixedQuorum) {
		p.promises = nil
	}
}

// onAccept accepts a value, unless a higher ballot is promised (phase 2b).
func (p *Paxos) onAccept(from string, m message) {
	if m.Ballot < p.memory.Promised {
		p.reply(from, message{Kind: refuse, Ballot: p.memory.Promised})
		return
	}
	p.follow(from, m)
	if a := (accepted{m.Ballot, m.Value}); m.Slot >= p.memory.Applied && p.memory.Accepted[m.Slot] != a {
		p.memory.Accepted[m.Slot], p.changed = a, true
	}
	p.reply(from, message{Kind: acknowledge, Ballot: m.Ballot, Slot: m.Slot})
}

// follow recognizes a leader. Of the slots that the leader reports as chosen, it learns those that it accepted with the
// leader's ballot.
func (p *Paxos) follow(from string, m message) {
	if m.Ballot > p.memory.Promised {
		p.memory.Promised, p.changed = m.Ballot, true
	}
	if from == p.id {
		return
	}
	p.giveUp()
	p.leader = from
	p.resetTimer()
	for slot := p.memory.Applied; slot < m.Upto; slot++ {
		a, ok := p.memory.Accepted[slot]
		if !ok || a.Ballot != m.Ballot {
			p.send(from, message{Kind: behind, Slot: p.memory.Applied})
			break
		}
		p.memory.Chosen[slot] = a.Value
	}
	p.apply()
}

// onAccepted counts acceptances. A value that a majority has accepted is chosen.
func (p *Paxos) onAccepted(from string, m message) {
	if !p.leads || p.acks[m.Slot] == nil || m.Ballot != p.ballot {
		return
	}
	p.acks[m.Slot][from] = true
	wanted := p.majority()
	if p.has(FewLearn) {
		wanted = max(wanted-1, 1)
	}
	for len(p.acks[p.learned]) >= wanted {
		p.memory.Chosen[p.learned] = p.values[p.learned]
		delete(p.acks, p.learned)
		delete(p.values, p.learned)
		p.learned++
	}
	p.apply()
}

// Request implements [member.Core].
func (p *Paxos) Request(r member.Request) member.Effects {
	c := command{From: p.id, Boot: p.memory.Boot, What: r}
	switch {
	case p.leads:
		p.propose(c)
	case p.leader != "" && p.leader != p.id:
		p.send(p.leader, message{Kind: forward, Value: c})
	default:
		p.effects.Answers = append(p.effects.Answers, member.Answer{ID: r.ID, Outcome: member.Refused, Why: "no leader"})
	}
	return p.flush()
}

// propose proposes a client's command if this member leads. Otherwise it tells the forwarding member that the command
// was refused.
func (p *Paxos) propose(c command) {
	if p.leads {
		p.proposeNext(c)
		return
	}
	a := member.Answer{ID: c.What.ID, Outcome: member.Refused, Why: "the node is no longer the leader"}
	p.reply(c.From, message{Kind: result, Answer: &a, Boot: c.Boot})
}
