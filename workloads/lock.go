package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads/guard"
	"github.com/sunder-dev/sunder/workloads/holder"
	"github.com/sunder-dev/sunder/workloads/internal/endpoint"
)

// tenures implements the workloads lock and election. Clients in processes of their own acquire a lock, or campaign
// in an election. The client that succeeds writes to the resource that the lock guards, and then gives up the lock.
type tenures struct {
	TenureOptions
	words        tenureWords
	hostedTarget string // see Host
	states       keyStates
}

var _ interface {
	workload.Finalizer
	workload.HolderReporter
	workload.Hosted
	workload.LeaseReporter
	workload.MinRateReporter
	workload.OperationLister
	harness.CompanionStarter
	target.CheckerSelector
	workload.OverdueReporter
} = (*tenures)(nil)

// tenureWords are the names in which the workloads lock and election differ.
type tenureWords struct {
	take, end string // operations of the workload
	holderOp  string // the holder's operation for take
	name      string // prefix of the keys
}

var (
	lockWords     = tenureWords{take: "acquire", end: "release", holderOp: holder.Acquire, name: "lock"}
	electionWords = tenureWords{take: "campaign", end: "resign", holderOp: holder.Campaign, name: "election"}
)

// TenureOptions configure the workloads lock and election. A tenure is a period in which a client holds a lock or
// leads.
type TenureOptions struct {
	// Names is the number of locks or elections.
	Names int
	// Holders is the number of processes that run the clients.
	Holders int
	// Writes is the mean number of guarded writes per tenure.
	Writes int
	// TTL is the time after which a silent holder loses its lock.
	TTL time.Duration
	// Fencing makes the guarded resource refuse writes with an outdated token.
	Fencing bool
	Recipe  holder.Recipe
}

// DefaultTenures returns the default options.
func DefaultTenures() TenureOptions {
	return TenureOptions{Names: 4, Holders: 5, Writes: 8, TTL: 2 * time.Second, Fencing: true, Recipe: holder.Own}
}

func lockEntry() workload.Entry {
	return tenureEntry(lockWords, "clients acquire locks, write to a guarded resource, and release them")
}

func electionEntry() workload.Entry {
	return tenureEntry(electionWords, "clients campaign for leadership, write while they lead, and resign")
}

func tenureEntry(words tenureWords, about string) workload.Entry {
	return workload.Entry{
		About: about,
		New: func(flags *flag.FlagSet) func(seed uint64) (workload.Workload, error) {
			o := DefaultTenures()
			flags.IntVar(&o.Names, words.name+"s", o.Names, "number of "+words.name+"s")
			flags.IntVar(&o.Holders, "holders", o.Holders, "number of processes that the clients run in")
			flags.IntVar(&o.Writes, "writes", o.Writes, "mean number of guarded writes per holder")
			flags.DurationVar(&o.TTL, "ttl", o.TTL, "time after which a silent holder loses its lock or leadership")
			flags.BoolVar(&o.Fencing, "fencing", o.Fencing,
				"make the guarded resource reject writes with an outdated fencing token")
			flags.StringVar((*string)(&o.Recipe), "recipe", string(o.Recipe),
				"lock implementation: own (the target's locks), lease (a lease record in a key, as in Kubernetes), "+
					"or client-go (the same, with leaseTransitions as the fencing token)")
			return func(uint64) (workload.Workload, error) { return newTenures(o, words) }
		},
	}
}

// NewLock returns the workload lock. Its clients are processes of the running program: see [ServeIfNode].
func NewLock(o TenureOptions) (workload.Workload, error) { return newTenures(o, lockWords) }

// NewElection returns the workload election. Its clients are processes of the running program: see [ServeIfNode].
func NewElection(o TenureOptions) (workload.Workload, error) { return newTenures(o, electionWords) }

func newTenures(o TenureOptions, words tenureWords) (workload.Workload, error) {
	if err := cmp.Or(checkKeys(o.Names, words.name+"s"), harness.CheckSize(0, o.Holders)); err != nil {
		return nil, err
	}
	switch {
	case o.Holders < 2:
		return nil, fmt.Errorf("contention needs at least 2 holder processes, got %d", o.Holders)
	case o.Writes < 1:
		return nil, fmt.Errorf("the number of guarded writes must be at least 1, got %d", o.Writes)
	case o.TTL < time.Second:
		return nil, fmt.Errorf("the TTL must be at least a second, got %v", o.TTL)
	}
	if err := o.Recipe.Check(); err != nil {
		return nil, err
	}
	return &tenures{TenureOptions: o, words: words}, nil
}

// Operations implements [workload.OperationLister].
func (w *tenures) Operations() []workload.Operation {
	return []workload.Operation{{F: w.words.take}, {F: write}, {F: w.words.end}}
}

func (w *tenures) Needs() []capability.Name {
	if w.Recipe != holder.Own {
		return []capability.Name{capability.KV, capability.CAS}
	}
	return []capability.Name{capability.Lock}
}

// Checkers implements [target.CheckerSelector].
func (w *tenures) Checkers() []string {
	if w.Fencing {
		return []string{"fencing"}
	}
	return []string{"mutex"}
}

// LeastRate implements [workload.MinRateReporter]. It is low because most clients are waiting for a lock.
func (w *tenures) LeastRate() float64 { return 2 }

// Lease implements [workload.HolderReporter].
func (w *tenures) Lease() time.Duration { return w.TTL }

// Holds implements [workload.HolderReporter].
func (w *tenures) Holds(o workload.Outcome) bool {
	return o.Kind == history.OK && (o.Call.F == w.words.take || o.Call.F == write)
}

func (w *tenures) Next(r *rand.Rand, t workload.Turn) workload.Call {
	if t.Last == nil || !w.Holds(*t.Last) {
		return workload.Call{F: w.words.take, Key: w.name(r.IntN(w.Names)), Timeout: w.patience() + answerTime}
	}
	key := t.Last.Call.Key
	if t.Last.Call.F == write && r.IntN(w.Writes) == 0 {
		return workload.Call{F: w.words.end, Key: key}
	}
	value := strconv.Itoa(uniqueValue(t))
	// A paused holder still sends this write when it resumes, however late that is: nothing can cancel it.
	return workload.Call{F: write, Key: key, Value: json.RawMessage(value), Timeout: w.patience() + answerTime}
}

// Final implements [workload.Finalizer]. Once all clients have released their locks, each lock must be available.
func (w *tenures) Final(int) (calls []workload.Call) {
	for i := range w.Names {
		calls = append(calls, workload.Call{F: w.words.take, Key: w.name(i), Timeout: w.patience() + answerTime})
	}
	return calls
}

func (w *tenures) name(i int) string { return fmt.Sprintf("%s-%d", w.words.name, i+1) }

// patience is how long a client waits for a lock. It exceeds the time that an abandoned lock takes to expire.
func (w *tenures) patience() time.Duration { return 3 * w.TTL }

// answerTime is the time allowed for the response, on top of the wait.
const answerTime = time.Second

// taken is the result of an acquire or a campaign.
type taken struct {
	Token uint64 `json:"token"`
}

func (w *tenures) Invoke(ctx context.Context, c target.Client, call workload.Call) (workload.Answer, error) {
	began := time.Now()
	answer, err := w.invoke(ctx, c, call)
	w.note(call, began, err)
	return answer, err
}

func (w *tenures) invoke(ctx context.Context, c target.Client, call workload.Call) (workload.Answer, error) {
	asked, ok := c.(*holder.Client)
	if !ok {
		return workload.Answer{}, fmt.Errorf("a %T is not a holder client: %w", c, target.ErrNotApplied)
	}
	what := holder.Call{F: call.F, Process: call.Process, Lock: call.Key, Timeout: w.patience()}
	switch call.F {
	case w.words.take:
		what.F = w.words.holderOp
	case w.words.end:
		what.F = holder.Release
	case write:
		if err := json.Unmarshal(call.Value, &what.Value); err != nil {
			return workload.Answer{}, fmt.Errorf("%w: %w", err, target.ErrNotApplied)
		}
	}
	reply, err := asked.Call(ctx, what)
	if err != nil {
		return workload.Answer{}, err
	}
	answer := workload.Answer{Value: call.Value}
	if call.F == w.words.take {
		answer.Value = mustJSON(taken{reply.Token})
	}
	switch reply.Outcome {
	case holder.Done:
		return answer, nil
	case holder.NotDone:
		// This is definite: the holder did not send the call or gave it up, so no client believes that it holds the
		// lock.
		return workload.Answer{}, fmt.Errorf("%s: %w", reply.Err, target.ErrNotApplied)
	case holder.Refused:
		return workload.Answer{}, target.Refusal{Reason: history.Stale}
	}
	return workload.Answer{}, errors.New(reply.Err)
}

const guardName = "guard"

// Companions implements [harness.CompanionStarter].
func (w *tenures) Companions(t *harness.Test) []workload.Companion {
	port := t.Target.Ports()[0]
	targetName, env := cmp.Or(w.hostedTarget, t.About.Target), w.companionEnv(t)
	all := []workload.Companion{{
		Name: guardName,
		Spec: func(p node.Placement) node.Spec {
			config := guard.Config{Listen: addressOf(p, guardName, port), Fencing: w.Fencing}
			return companionSpec(p, w.companionEnv(t), guardCommand, config)
		},
		Ready: func(ctx context.Context, n node.Node) error { return endpoint.Ready(ctx, n.Addr(port)) },
	}}
	var flags map[string]string
	if f, ok := t.Target.(target.ClientFlagger); ok {
		flags = f.ClientFlags()
	}
	if e, ok := t.Target.(target.CredentialProvider); ok {
		env = slices.Concat(env, e.ClientEnv())
	}
	var names []string
	for i := range w.Names {
		names = append(names, w.name(i))
	}
	for i := range w.Holders {
		name := fmt.Sprintf("c%d", i+1)
		all = append(all, workload.Companion{
			Name: name,
			Spec: func(p node.Placement) node.Spec {
				return companionSpec(p, env, holderCommand, holder.Config{
					Listen: addressOf(p, name, port), Guard: addressOf(p, guardName, port), Target: targetName,
					Options: t.About.Options,
					Members: rotated(p.Members, i), Locks: names, Recipe: w.Recipe, Prepares: i == 0, TTL: w.TTL, Flags: flags,
				})
			},
			Ready: func(ctx context.Context, n node.Node) error { return endpoint.Ready(ctx, n.Addr(port)) },
			Dial: func(_ context.Context, n node.Node) (target.Client, error) {
				return holder.Dial(n.Addr(port)), nil
			},
		})
	}
	return all
}

// rotated returns members rotated left, so that holders prefer different members.
func rotated(members []node.Member, by int) []node.Member {
	by %= max(1, len(members))
	return slices.Concat(members[by:], members[:by])
}

// companionSpec starts the running program with a command and a JSON configuration; see [ServeIfNode].
func companionSpec(p node.Placement, env []string, command string, config any) node.Spec {
	return node.Spec{
		Name: p.Node, Self: true, Command: []string{command, string(mustJSON(config))}, Env: env, DataDir: p.DataDir,
	}
}

func addressOf(p node.Placement, companion, port string) string {
	for _, c := range p.Companions {
		if c.Name == companion {
			return c.Addr[port]
		}
	}
	return ""
}

// ParseOutput implements [harness.CompanionStarter].
func (w *tenures) ParseOutput(line []byte, at func(monotonic int64) time.Duration) (string, json.RawMessage, bool) {
	var decoded struct {
		Guarded *history.Guarded `json:"guarded"`
		Lost    *holder.Lost     `json:"lost"`
	}
	if json.Unmarshal(line, &decoded) != nil {
		return "", nil, false
	}
	if decoded.Guarded != nil {
		return history.FGuarded, mustJSON(decoded.Guarded), true
	}
	if l := decoded.Lost; l != nil {
		lost := history.Lost{Process: l.Process, Lock: l.Lock, Token: l.Token, At: at(l.Monotonic)}
		return history.FLost, mustJSON(lost), true
	}
	return "", nil, false
}
