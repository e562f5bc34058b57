package described

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fleet/local"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/workloads"
)

// picky is a store with the habits of real ones. It refuses to run as root, keeps its files in the working directory,
// and must be initialized there. A follower joins a running leader once, knows it only by address, and redirects all
// calls. The leader needs a schema, and reports errors with status 200.
func picky(command string, args []string) {
	must := func(ok bool, why string) {
		if !ok {
			fmt.Println(why)
			os.Exit(1)
		}
	}
	flags := flag.NewFlagSet("", flag.ExitOnError)
	host, port, join := flags.String("host", "", ""), flags.String("port", "", ""), flags.String("join", "", "")
	refusal := flags.String("refusal", "", "")
	_ = flags.Parse(args)
	must(os.Geteuid() != 0, "cannot be run as root")
	if command == "init" {
		must(os.Mkdir("keys", 0o700) == nil, "it is initialized already")
		return
	}
	_, err := os.Stat("keys")
	must(err == nil, "it is not initialized")
	leader, err := os.ReadFile("leader")
	if *join != "" {
		must(err != nil, "it has joined already")
		refuseJoin(*refusal)
		response, err := http.Get("http://" + *join + "/status")
		must(err == nil, "the leader does not answer")
		_ = response.Body.Close()
		leader = []byte(*join)
		must(os.WriteFile("leader", leader, 0o600) == nil, "it cannot write")
	}
	var mu sync.Mutex
	addr := *host + ":" + *port
	must(http.ListenAndServe(addr, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		_, noSchema := os.Stat("schema")
		switch {
		case r.URL.Path == "/status" && leader == nil:
			fmt.Fprintf(w, `{"leaders": ["http://%s"], "term": 1}`, addr)
		case r.URL.Path == "/status":
			fmt.Fprintf(w, `{"leaders": [%q], "term": 1}`, leader)
		case r.URL.Path == "/break" && os.Mkdir("broken", 0o700) == nil:
			if leader != nil {
				must(os.Remove("leader") == nil, "it cannot write") // another start would succeed
				go panic("an invariant is broken")
				mu.Lock() // no answer precedes the exit
			}
			w.WriteHeader(http.StatusServiceUnavailable) // a setup goes on to the follower
		case leader != nil:
			w.WriteHeader(http.StatusTemporaryRedirect)
		case r.URL.Path == "/schema":
			must(os.WriteFile("schema", nil, 0o600) == nil, "it cannot write")
		case noSchema != nil:
			fmt.Fprint(w, `{"error": "no schema"}`)
		case r.Method == http.MethodGet:
			value, _ := os.ReadFile("keys" + r.URL.Path)
			fmt.Fprintf(w, `{"rows": [{%q: %q}]}`, r.URL.Path[1:], value)
		default:
			must(os.WriteFile("new", body, 0o600) == nil && os.Rename("new", "keys"+r.URL.Path) == nil, "it cannot write")
			fmt.Fprint(w, `{"changed": 1}`)
		}
	})) == nil, "it cannot listen")
}

// refuseJoin ends a picky member's first attempt to join in the named way, or each attempt.
func refuseJoin(how string) {
	first := os.Mkdir("tried", 0o700) == nil
	switch {
	case how == "always", first && how == "exit":
		fmt.Println("the leader is not ready")
		os.Exit(1)
	case first && how == "panic":
		panic("the leader is not ready")
	case first && how == "crash":
		_ = os.Args[len(os.Args)]
	case first && how == "closed":
		c := make(chan int)
		close(c)
		c <- 1
	}
}

const pickyFile = `program: PROGRAM
arguments: [picky, serve, "--host={{.Self.Host}}", '--port={{.Self.Port "client"}}',
  '{{if and .FirstStart (not .First)}}{{next}}--join={{.FirstMember.Addr "client"}}{{end}}']
ports: [client]
workdir: "{{.DataDir}}"
root: false
start: in-order
prepare: [{program: PROGRAM, arguments: [picky, init]}]
setup: [{request: {method: POST, path: /schema}}]
serves: leader
status: {path: /status, leader: "$.leaders[0]"}
read: {method: GET, path: "/{{.Key}}", value: '$.rows[0]["{{.Key}}"]'}
write: {method: PUT, path: "/{{.Key}}", body: "{{.Value}}", ok_if: $.changed == 1, failed: [307]}
`

func pickyTarget(t *testing.T, replace ...string) target.Target {
	program, err := os.Executable()
	require.NoError(t, err)
	text := strings.ReplaceAll(strings.NewReplacer(replace...).Replace(pickyFile), "PROGRAM", program)
	d, err := Parse("picky.yaml", []byte(text))
	require.NoError(t, err)
	target, err := New(*d)
	require.NoError(t, err)
	return target
}

// withMoreTime calls try with ever longer time limits until it succeeds, because a busy machine needs longer.
func withMoreTime(t *testing.T, try func(limit time.Duration) (outcome string, ok bool)) {
	t.Helper()
	for limit := 2 * time.Second; ; limit *= 3 {
		outcome, ok := try(limit)
		if ok {
			return
		}
		require.Less(t, limit, 30*time.Second, outcome)
	}
}

func TestAPickyStoreRunsWithoutAScript(t *testing.T) {
	t.Parallel()
	withMoreTime(t, func(limit time.Duration) (string, bool) {
		w, err := workloads.NewRegister(workloads.RegisterOptions{
			Keys: 2, OpsPerKey: 50, Mix: workloads.Mix{"read": 1, "write": 1}, Seed: 1,
		})
		require.NoError(t, err)
		streams, err := nemesis.Default().Parse("kill@n2", 200*time.Millisecond, 500*time.Millisecond)
		require.NoError(t, err)
		o, err := sunder.Run(t.Context(), harness.Test{
			Target: pickyTarget(t), Workload: w, Nodes: 3, Clients: 6, Lanes: streams, TimeLimit: limit, MinRate: 1,
			Dir: t.TempDir(),
		})
		require.NoError(t, err)
		require.NotEqual(t, checking.Invalid, o.Verdict, o.Summary.Why)
		require.NotContains(t, o.Summary.Why, "exited unexpectedly")
		return o.Summary.Why, o.Verdict == checking.Valid
	})
}

func TestAMemberThatJoinsTooEarlyIsStartedAgain(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		refusal    string
		earlyExits int
		failure    string
	}{
		{"exit", 1, ""},
		{"panic", 1, ""},
		{"crash", 0, "n2 exited unexpectedly"},
		{"closed", 0, "n2 exited unexpectedly"},
		{"always", 5, "the leader is not ready"},
	} {
		t.Run(c.refusal, func(t *testing.T) {
			t.Parallel()
			w, err := workloads.NewRegister(workloads.RegisterOptions{
				Keys: 2, OpsPerKey: 50, Mix: workloads.Mix{"read": 1, "write": 1}, Seed: 1,
			})
			require.NoError(t, err)
			dir := t.TempDir()
			o, err := sunder.Run(t.Context(), harness.Test{
				Target: pickyTarget(t, "serve,", "serve, --refusal="+c.refusal+","), Workload: w, Nodes: 2, Clients: 2,
				TimeLimit: 500 * time.Millisecond, LaunchTimeout: time.Minute, MinRate: 1, Dir: dir,
			})
			notes := o.History.Notes()
			require.NoError(t, notes.Err())
			require.Len(t, notes.EarlyExits, c.earlyExits)
			if c.failure != "" {
				require.ErrorContains(t, err, c.failure)
				require.Len(t, notes.Exits, 1)
				return
			}
			require.NoError(t, err)
			require.Empty(t, notes.Exits)
			if o.Verdict != checking.Valid { // a busy machine may make too few calls in half a second
				require.Equal(t, checking.TestedTooLittle, o.Summary.Reason, o.Summary.Why)
			}
			overview := fmt.Sprint(reports.Run{History: o.History, Results: o.Results}.Overview())
			require.Regexp(t, `n2 exited while joining, and got 1 more start; n2 said: (panic: )?the leader is not ready`, overview)
			require.Contains(t, fmt.Sprint(o.Summary.Unchecked), "Raft's messages (raft)")
		})
	}
}

func TestAMemberThatHasJoinedIsNotStartedAgain(t *testing.T) {
	for name, c := range map[string]struct {
		nodes   int
		replace []string
		// breaks says that the test makes n2 panic after the launch, and before it waits for the cluster to serve.
		breaks bool
	}{
		"in the leader's term": {3, []string{"/status, leader:", "/status, term: term, leader:"}, true},
		"during the setup":     {2, []string{"setup: [", "setup: [{request: {method: POST, path: /break}}, "}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			exits := make(chan string, 3)
			cluster := cluster.New(pickyTarget(t, c.replace...), local.New(t.TempDir(), 0), node.Names(c.nodes),
				func(node string) { exits <- node })
			defer func() { require.NoError(t, cluster.Close()) }()
			require.NoError(t, cluster.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
			if c.breaks {
				_, err := http.Get("http://" + cluster.Node("n2").Addr("client") + "/break") //nolint:bodyclose // the node exits instead of answering
				require.Error(t, err)
			}
			require.ErrorContains(t, cluster.Serving(t.Context()), "n2 exited unexpectedly")
			require.Equal(t, "n2", <-exits)
		})
	}
}

func TestFailuresOfTheStartAreExplained(t *testing.T) {
	for _, c := range []struct{ line, spoiled, want string }{
		{"[picky, init]}", "[picky, init]}, {program: PROGRAM, arguments: [picky, init]}", "launch n1: prepare: "},
		{"[picky, init]", "[picky, init], only: others", "n2 cannot start: the cluster does not serve: n1 exited"},
		{"{request: {method: POST, path: /schema}}", "{program: sh, arguments: [-c, 'echo {{.Node}} no; exit 3']}",
			"setup[0] never succeeded: at n1: exit status 3: n1 no"},
	} {
		withMoreTime(t, func(limit time.Duration) (string, bool) {
			cluster := cluster.New(pickyTarget(t, c.line, c.spoiled), local.New(t.TempDir(), 0), node.Names(2),
				func(string) {})
			err := cluster.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard })
			if err == nil {
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				err = cluster.Serving(ctx)
				cancel()
			}
			require.NoError(t, cluster.Close())
			require.Error(t, err)
			return err.Error(), strings.Contains(err.Error(), c.want)
		})
	}
}

func TestALaunchThatFailsShowsTheStatuses(t *testing.T) {
	withMoreTime(t, func(limit time.Duration) (string, bool) {
		test, err := sunder.WithDefaults(harness.Test{
			Target: pickyTarget(t, "$.leaders[0]", "misspelt"), Nodes: 1, Lanes: sunder.NoFaults(),
			Fleet: local.New(t.TempDir(), 0), LaunchTimeout: limit, Dir: t.TempDir(),
		})
		require.NoError(t, err)
		err = harness.Run(t.Context(), &test)
		require.Error(t, err)
		text := err.Error()
		showsStatus := strings.Contains(text, `The last status of n1 was {"leaders":`)
		return text, showsStatus && strings.Contains(text, "knows no leader")
	})
}

func TestWhatAFileNeedsOfTheFleet(t *testing.T) {
	for added, want := range map[string][]capability.Name{
		`arguments: ['{{.Addrs "peer"}}', '{{.Self.Addr "client"}}']`:  nil,
		`arguments: ['{{.FirstMember.Addr "client"}}']`:                {capability.NodeAddress},
		`setup: [{program: sh, arguments: ['{{.Addrs "client"}}']}]`:   {capability.NodeAddress},
		"roles: {store: {program: sh}}":                                {capability.NodeAddress},
		"image: db:1\nprepare: [{program: /only/in/the/image/initdb}]": {capability.NodeImage},
	} {
		d, err := Parse("db.yaml", []byte("program: sh\ndriver: {program: sh}\n"+added))
		require.NoError(t, err)
		system, err := New(*d)
		require.NoError(t, err)
		require.Equal(t, want, system.(target.FleetRequirer).Needs(), added)
		require.Equal(t, len(d.Prepare) > 0, len(system.(target.FaultExcluder).Spare()) > 0)
	}
}

func TestLeadersByAddress(t *testing.T) {
	var target Target
	at := func(name, peer, client string) node.Member {
		return node.Member{Name: name, Addr: map[string]string{"peer": peer, "client": client}}
	}
	target.Placed([]node.Placement{{Node: "n1", Members: []node.Member{
		at("n1", "10.0.0.1:1", "10.0.0.1:2"), at("n2", "10.0.0.2:1", "10.0.0.2:2"), at("n3", "10.0.0.2:3", "10.0.0.2:4"),
	}}})
	for text, want := range map[string]string{
		"": "", "n2": "n2", "10.0.0.2:1": "n2", "10.0.0.2:4": "n3", "http://10.0.0.2:2/x": "n2", "10.0.0.1": "n1",
	} {
		got, err := target.directory.node(text)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	for _, text := range []string{"10.0.0.2", "10.0.0.1:9", "node one"} {
		_, err := target.directory.node(text)
		require.ErrorContains(t, err, "is not a node name or the address of one member")
	}
	require.Empty(t, target.directory.lastLeader("n2", false))
	require.Equal(t, "n1", target.directory.lastLeader("n1", true))
	require.Equal(t, "n1", target.directory.lastLeader("n2", false))
	require.Empty(t, target.directory.lastLeader("n1", false))
}

func TestGoTestsGetTheDefaultsOfAFile(t *testing.T) {
	test, err := sunder.WithDefaults(harness.Test{
		Target: targetFrom(t, overHTTP+"nodes: 6\nlaunch_timeout: 2m\nrecover_timeout: 3m"), RecoverTimeout: time.Second, Dir: t.TempDir(),
	})
	require.NoError(t, err)
	require.Equal(t, []any{6, 2 * time.Minute, time.Second}, []any{test.Nodes, test.LaunchTimeout, test.RecoverTimeout})
}

func TestFaultsFindALeaderWithoutAStatus(t *testing.T) {
	interactive := harness.NewInteractive()
	test, err := sunder.WithDefaults(harness.Test{
		Target: pickyTarget(t, "status:", "#"), Nodes: 3, Clients: 3, Rate: 100, Lanes: sunder.NoFaults(), Interactive: interactive,
		TimeLimit: time.Hour, Dir: t.TempDir(),
	})
	require.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { t.Log(harness.Run(ctx, &test)) })
	defer running.Wait()
	defer stop()
	require.Eventually(t, func() bool {
		v, err := interactive.View()
		return err == nil && len(v.Leaders) == 1 && v.Leaders[0] == "n1"
	}, time.Minute, 10*time.Millisecond)
}
