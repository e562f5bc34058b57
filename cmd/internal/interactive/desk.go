// Package interactive injects and heals faults in a running cluster on command, from a prompt or a socket. These manual
// faults are recorded like any other.
package interactive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/nemesis"
)

// Desk executes commands on a running cluster.
type Desk struct {
	Interactive *harness.Interactive
	Families    nemesis.Families
	Nodes       []string
	Dir         string // of the run

	mu       sync.Mutex
	progress harness.Progress
}

// See records the progress of the run, for the status.
func (d *Desk) See(p harness.Progress) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.progress = p
}

// State is a snapshot of the cluster.
type State struct {
	Dir     string        `json:"dir"`
	Elapsed time.Duration `json:"elapsed_ns"` // since the load began
	Nodes   []Node        `json:"nodes"`
	Faults  []Fault       `json:"faults"`
	// OK, Fail and Info count the outcomes of the clients' calls so far.
	OK   int64 `json:"ok"`
	Fail int64 `json:"fail"`
	Info int64 `json:"info"`
	// Mismatch counts the calls in Fail that were compare-and-sets which found another value.
	Mismatch int64 `json:"mismatch,omitempty"`
	// Finding is the first violation that was found; empty if there is none.
	Finding string `json:"finding,omitempty"`
}

// Node is a node of the cluster.
type Node struct {
	Name   string `json:"name"`
	Client string `json:"client"` // address for clients
	// Up reports that the node is running, not paused, and connected.
	Up bool `json:"up"`
	// Role, Term and Leader are from the node's own status, if it reports one.
	Role   string `json:"role,omitempty"`
	Term   uint64 `json:"term,omitempty"`
	Leader string `json:"leader,omitempty"`
}

// Fault is an active fault.
type Fault struct {
	ID    int         `json:"id"`
	Name  string      `json:"name"`
	Nodes []string    `json:"nodes,omitempty"`
	Cut   []node.Link `json:"cut,omitempty"`
	// Since is when it took effect, on the same clock as Elapsed.
	Since time.Duration `json:"since_ns"`
}

// State returns the current state of the cluster.
func (d *Desk) State() (State, error) {
	v, err := d.Interactive.View()
	if err != nil {
		return State{}, err
	}
	s := State{Dir: d.Dir, Elapsed: v.Elapsed, Faults: []Fault{}}
	for _, name := range v.Nodes {
		addr, err := d.Interactive.Addr(name, "client")
		if err != nil {
			return State{}, err
		}
		n := Node{Name: name, Client: addr, Up: slices.Contains(v.Up, name)}
		if status, ok := v.Statuses[name]; ok {
			n.Role, n.Term, n.Leader = status.Role, status.Term, status.Leader
		}
		s.Nodes = append(s.Nodes, n)
	}
	for _, f := range v.Active {
		s.Faults = append(s.Faults, faultOf(f))
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	s.OK, s.Fail, s.Info, s.Mismatch = d.progress.OK, d.progress.Fail, d.progress.Info, d.progress.Mismatch
	if d.progress.Finding != nil {
		s.Finding = d.progress.Finding.Why
	}
	return s, nil
}

func faultOf(f fault.Active) Fault {
	out := Fault{ID: f.ID, Name: f.Fault.Name(), Nodes: f.Fault.Nodes, Since: f.Since}
	for _, action := range f.Fault.Deeds {
		if action.Kind == "cut" || action.Kind == "hold" || action.Kind == "refuse" {
			out.Cut = append(out.Cut, action.Links...)
		}
	}
	return out
}

// String returns the fault's ID, name and nodes: "3 kill n1".
func (f Fault) String() string {
	whom := f.Nodes
	if len(whom) == 0 {
		for _, l := range f.Cut {
			whom = append(whom, l.From+">"+l.To)
		}
	}
	return strings.TrimSpace(fmt.Sprintf("%d %s %s", f.ID, f.Name, strings.Join(whom, " ")))
}

// Commands describes the commands of [Desk.Do].
const Commands = `  kill leader          inject a fault into leader, follower, one, minority,
                       majority or all
  kill n1,n2           inject it into the named nodes
  isolate n1 for 3s    short for partition:isolate; "for 3s" heals the fault
                       after that time (see 'sunder list nemeses')
  cut n1 n2            cut the link between two nodes; n1>n2 cuts one direction
  delay:2s to leader   impair links: between A and B, from A to B, from A, to B
  heal                 heal all faults; heal 3 5 heals those with these numbers
  status               show the nodes, the active faults, and counts of calls
  wait 3s              wait before the next command
  down                 heal, check the history, write the report, and stop
  help                 show this text
`

// ErrDown reports that the cluster is shutting down.
var ErrDown = errors.New("the cluster goes down")

// Do executes one command and writes its output. The command down returns [ErrDown]. Any other error means that the
// command had no effect.
func (d *Desk) Do(ctx context.Context, line string, w io.Writer) error {
	words := strings.Fields(line)
	if len(words) == 0 || strings.HasPrefix(words[0], "#") {
		return nil
	}
	switch rest := words[1:]; words[0] {
	case "help", "?":
		_, err := io.WriteString(w, Commands)
		return err
	case "status":
		return d.status(w)
	case "wait":
		return waitCommand(ctx, rest)
	case "heal":
		return d.heal(rest, w)
	case "down", "exit", "quit":
		if err := d.Interactive.End(); err != nil {
			return err
		}
		return ErrDown
	default:
		return d.inject(words, w)
	}
}

func waitCommand(ctx context.Context, words []string) error {
	if len(words) != 1 {
		return errors.New("give a duration, as in: wait 3s")
	}
	duration, err := time.ParseDuration(words[0])
	if err != nil {
		return err
	}
	wait.Sleep(ctx, duration)
	return ctx.Err()
}

// inject executes commands such as "kill leader for 3s" and "cut n1 n2".
func (d *Desk) inject(words []string, w io.Writer) error {
	var hold time.Duration
	if n := len(words); n > 2 && words[n-2] == "for" {
		var err error
		hold, err = time.ParseDuration(words[n-1])
		if err != nil || hold <= 0 {
			return fmt.Errorf("for %s: use a duration such as 500ms or 3s", words[n-1])
		}
		words = words[:n-2]
	}
	stream, err := d.stream(words)
	if err != nil {
		return err
	}
	asked, err := d.Interactive.Inject(stream, hold)
	if err != nil {
		return fmt.Errorf("%s: %w", strings.Join(words, " "), err)
	}
	fmt.Fprintf(w, "fault %v\n", faultOf(asked.Active))
	if asked.Unseen != nil {
		fmt.Fprintf(w, "  its effect was not confirmed: %v\n", asked.Unseen)
	}
	return nil
}

// stream parses a command into a fault stream.
func (d *Desk) stream(words []string) (fault.Stream, error) {
	if len(words) > 1 && slices.Contains([]string{"between", "from", "to"}, words[1]) {
		return d.Families.Pick(words[0], strings.Join(words[1:], " "))
	}
	if words[0] == "cut" {
		links, err := d.links(words[1:])
		return nemesis.CutLinks(links...), err
	}
	selector := ""
	switch {
	case len(words) > 2:
		return fault.Stream{}, fmt.Errorf("unknown command %q; 'help' shows the commands", strings.Join(words, " "))
	case len(words) == 2:
		selector = words[1]
		for name := range strings.SplitSeq(selector, ",") {
			if _, err := strconv.Atoi(strings.TrimPrefix(name, "n")); err == nil && !slices.Contains(d.Nodes, name) {
				return fault.Stream{}, fmt.Errorf("there is no node %s; nodes are %s", name, strings.Join(d.Nodes, ", "))
			}
		}
	}
	return d.Families.Pick(words[0], selector)
}

// links parses "n1 n2" as both directions, or a list of one-way links such as "n1>n2".
func (d *Desk) links(words []string) (links []node.Link, err error) {
	nodeOf := func(name string) string {
		if !slices.Contains(d.Nodes, name) {
			err = errors.Join(err, fmt.Errorf("there is no node %q; nodes are %s", name, strings.Join(d.Nodes, ", ")))
		}
		return name
	}
	if len(words) == 2 && !strings.Contains(words[0]+words[1], ">") {
		words = []string{words[0] + ">" + words[1], words[1] + ">" + words[0]}
	}
	for _, word := range words {
		from, to, ok := strings.Cut(word, ">")
		if !ok || from == to {
			return nil, errors.New("name the links, as in: cut n1 n2, or cut n1>n2")
		}
		links = append(links, node.Link{From: nodeOf(from), To: nodeOf(to)})
	}
	if len(links) == 0 {
		return nil, errors.New("name the links, as in: cut n1 n2, or cut n1>n2")
	}
	return links, err
}

// heal heals the faults with the given IDs, or all faults.
func (d *Desk) heal(words []string, w io.Writer) error {
	var ids []int
	for _, word := range words {
		id, err := strconv.Atoi(word)
		if err != nil {
			return fmt.Errorf("%q is not the number of a fault; 'status' shows them", word)
		}
		ids = append(ids, id)
	}
	healed, err := d.Interactive.Heal(ids...)
	for _, f := range healed {
		fmt.Fprintf(w, "healed %v\n", faultOf(f))
	}
	if len(healed) > 0 || err != nil {
		return err
	}
	v, err := d.Interactive.View()
	if err == nil && len(v.Active) > 0 {
		return errors.New("every fault is being injected or healed at this moment: try again")
	}
	fmt.Fprintln(w, "nothing is broken")
	return err
}

func (d *Desk) status(w io.Writer) error {
	s, err := d.State()
	if err != nil {
		return err
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, n := range s.Nodes {
		term, follows := "", ""
		if n.Term > 0 {
			term = fmt.Sprintf("term %d", n.Term)
		}
		if n.Leader != "" && n.Leader != n.Name {
			follows = "follows " + n.Leader
		}
		role := n.Role
		switch {
		case !n.Up:
			role = "down or paused"
		case role == "" && n.Leader == "":
			role = "up"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", n.Name, n.Client, role, term, follows)
	}
	if err := t.Flush(); err != nil {
		return err
	}
	for _, f := range s.Faults {
		fmt.Fprintf(w, "fault %v, for %.1f s\n", f, (s.Elapsed - f.Since).Seconds())
	}
	fmt.Fprintf(w, "%.1f s; calls: %d completed, %d failed, %d indeterminate\n",
		s.Elapsed.Seconds(), s.OK+s.Mismatch, s.Fail-s.Mismatch, s.Info)
	if s.Finding != "" {
		fmt.Fprintf(w, "a violation: %s\n", s.Finding)
	}
	return nil
}
