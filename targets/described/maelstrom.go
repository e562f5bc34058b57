package described

import (
	"context"
	"net/http"
	"os"
	"slices"
	"strconv"
	"sync"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/described/internal/services"
	"github.com/sunder-dev/sunder/targets/described/maelstrom"
	"github.com/sunder-dev/sunder/workloads"
)

// The supported Maelstrom workloads.
const (
	linKV         = "lin-kv"          // linearizable reads, writes and compare-and-set
	txnListAppend = "txn-list-append" // transactions that append to lists and read them
	txnRWRegister = "txn-rw-register" // transactions that write registers and read them
)

// transacts maps each transactional Maelstrom workload to the clients' capability.
var transacts = map[string]capability.Name{txnListAppend: capability.Txn, txnRWRegister: capability.TxnRegister}

// transactions is the bridge's request for a transaction.
var transactions = Request{
	Method: http.MethodPost, Path: "/txn", Body: "{{.Value}}",
	OK: []int{http.StatusOK}, Failed: []int{http.StatusServiceUnavailable},
}

// transacting is a client of a program that executes transactions.
type transacting struct{ *nodeClient }

var _ interface {
	workloads.KV
	workloads.TransactingClient
} = (*transacting)(nil)

func (c *transacting) Transact(ctx context.Context, txn string) (string, history.Stamp, error) {
	code, body, err := c.ask(ctx, transactions, Call{Value: txn})
	if err == nil && code != http.StatusOK {
		err = statusError(transactions, code, body)
	}
	return string(body), history.Stamp{}, err
}

// bridge rewrites the description of a Maelstrom program so that it launches a bridge and calls it over HTTP.
func (d *Description) bridge() (field string, err error) {
	if d.Maelstrom == "" {
		return "", nil
	}
	command := slices.Concat([]string{"--", d.Program}, d.Arguments)
	if d.Program, err = os.Executable(); err != nil {
		return "maelstrom", err
	}
	d.Arguments = append([]string{
		maelstrom.Command,
		"--node={{.Node}}",
		`--peers={{range $i, $m := .Members}}{{if $i}},{{end}}{{$m.Node}}={{$m.Addr "` + d.Ports[0] + `"}}{{end}}`,
		`--client={{.Self.Addr "` + portClient + `"}}`,
	}, command...)
	d.Ready, d.Volatile = "/ready", true // Maelstrom's nodes have no persistent state
	path, failed := "/kv/{{.Key}}", []int{http.StatusServiceUnavailable}
	d.Read = Request{Method: http.MethodGet, Path: path, Absent: []int{http.StatusNotFound}, Failed: failed}
	d.Write = Request{Method: http.MethodPut, Path: path, Body: "{{.Value}}", Failed: failed}
	d.CAS = &Request{
		Method: http.MethodPost, Path: path, Body: `{"from": {{.Old}}, "to": {{.Value}}}`,
		Mismatch: []int{http.StatusConflict}, Failed: failed,
	}
	return "", nil
}

// maelstromServices are the services that Maelstrom programs may call.
type maelstromServices struct{ hub services.Hub }

// connect connects a member to the services, if its program is one for Maelstrom. The program may need them to answer
// init, so this comes before the member is ready.
func (s *maelstromServices) connect(ctx context.Context, d *Description, n node.Node) error {
	if d.Maelstrom == "" {
		return nil
	}
	return s.hub.Connect(ctx, n)
}

// numbering maps keys to integers, because Maelstrom programs expect numeric keys.
type numbering struct {
	mu  sync.Mutex
	all map[string]int
}

func (n *numbering) of(key string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.all == nil {
		n.all = map[string]int{}
	}
	number, ok := n.all[key]
	if !ok {
		number = len(n.all)
		n.all[key] = number
	}
	return strconv.Itoa(number)
}

// numbered is a client that replaces keys with their numbers.
type numbered struct {
	*nodeClient
	keys *numbering
}

var _ workloads.KV = (*numbered)(nil)

func (c *numbered) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	return c.nodeClient.Read(ctx, c.keys.of(key))
}

func (c *numbered) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	return c.nodeClient.Write(ctx, c.keys.of(key), value)
}

func (c *numbered) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	return c.nodeClient.CompareAndSet(ctx, c.keys.of(key), old, value)
}
