package maelstrom

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/described/internal/services"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "node" {
		runProgram(os.Args[2])
		return
	}
	goleak.VerifyTestMain(m)
}

// runProgram is a test node. It forwards a read to the node whose number is the key, and answers a write with the error
// code that its value names.
func runProgram(mode string) {
	fmt.Fprintln(os.Stderr, "a word to the log")
	var self string
	write := func(dest, format string, args ...any) {
		fmt.Printf(`{"src": %q, "dest": %q, "body": %s}`+"\n", self, dest, fmt.Sprintf(format, args...))
	}
	clients := map[int]message{} // clients whose reads were forwarded
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		m, err := parse(lines.Bytes())
		if err != nil {
			panic(err)
		}
		var b body
		_ = json.Unmarshal(m.Body, &b) // messages between nodes may have a code that is not Maelstrom's
		switch {
		case b.Type == "init" && mode == "mute":
			write(m.Src, `{"type": "error", "code": 14, "text": "no", "in_reply_to": %d}`, b.MsgID)
		case b.Type == "init":
			self = b.NodeID
			write(m.Src, `{"type": "init_ok", "in_reply_to": %d}`, b.MsgID)
		case b.Type == "read" && string(b.Key) == "0":
			fmt.Println("this is no message")
			write("no-kv", `{"type": "read", "key": 0, "msg_id": 99}`)
			clients[99] = message{Src: m.Src, Body: json.RawMessage(fmt.Sprint(b.MsgID))}
		case b.Type == "read" && "n"+string(b.Key) != self && b.Key[0] < '8':
			write("n"+string(b.Key), `{"type": "ask", "msg_id": %d}`, b.MsgID)
			clients[b.MsgID] = message{Src: m.Src, Body: json.RawMessage(fmt.Sprint(b.MsgID))}
		case b.Type == "ask":
			write(m.Src, `{"type": "told", "code": "ours", "value": %q, "in_reply_to": %d}`, self, b.MsgID)
		case b.Type == "told" || b.Type == "error":
			asked := clients[b.InReplyTo]
			value, _ := json.Marshal(string(b.Value) + b.Text)
			write(asked.Src, `{"type": "read_ok", "value": %s, "in_reply_to": %s}`, value, asked.Body)
		case b.Type == "read" && string(b.Key) == "80":
			write(m.Src, `{"type": "read_ok", "value": null, "in_reply_to": %d}`, b.MsgID)
		case b.Type == "read" && string(b.Key) == "81":
			write(m.Src, `{"type": "read_ok", "in_reply_to": %d}`, b.MsgID)
		case b.Type == "read" && string(b.Key) == "82":
			write(m.Src, `{"type": "read_ok", "value": 1, "log": %q, "in_reply_to": %d}`, strings.Repeat("x", 4<<20), b.MsgID)
		case b.Type == "read" && string(b.Key) == "83":
			write("lin-tso", `{"type": "ts", "msg_id": 98}`)
			clients[98] = message{Src: m.Src, Body: json.RawMessage(fmt.Sprint(b.MsgID))}
		case b.Type == "ts_ok":
			var stamp struct{ TS int }
			_ = json.Unmarshal(m.Body, &stamp)
			write(clients[98].Src, `{"type": "read_ok", "value": %d, "in_reply_to": %s}`, stamp.TS, clients[98].Body)
		case b.Type == "read" && string(b.Key) == "9":
			os.Exit(0)
		case b.Type == "read":
			write(m.Src, `{"type": "read_ok", "value": {"a": [1]}, "in_reply_to": %d}`, b.MsgID)
		case b.Type == "write" || b.Type == "cas":
			value := string(b.Value) + string(b.To)
			switch value {
			case "0":
				write(m.Src, `{"type": "%s_ok", "in_reply_to": %d}`, b.Type, b.MsgID)
			case "1000":
				write(m.Src, `{"type": "surprise", "in_reply_to": %d}`, b.MsgID)
			case "2000": // no answer
			default:
				write(m.Src, `{"type": "error", "code": %s, "text": "no", "in_reply_to": %d}`, value, b.MsgID)
			}
		}
	}
}

var portsUsed atomic.Int32

// cluster runs three bridges until the test ends.
func cluster(t *testing.T, mode string) (clients map[string]string, reported *log, wait func() error) {
	program, err := os.Executable()
	require.NoError(t, err)
	// Any socket on the machine could take an ephemeral port before the bridge binds it. These ports are below that
	// range, and below that of the local fleet.
	free := func() string {
		for range 5000 {
			if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", 10_000+(os.Getpid()*50+int(portsUsed.Add(1)))%5000)); err == nil {
				l.Close()
				return l.Addr().String()
			}
		}
		t.Fatal("no port is free")
		return ""
	}
	peers, clients, reported := map[string]string{}, map[string]string{}, &log{}
	for _, name := range []string{"n1", "n2", "n3"} {
		peers[name], clients[name] = free(), free()
	}
	ctx, cancel := context.WithCancel(t.Context())
	group, ctx := errgroup.WithContext(ctx)
	for name := range peers {
		group.Go(func() error {
			return Serve(ctx, Config{Node: name, Peers: peers, Client: clients[name], Command: []string{program, "node", mode}}, reported)
		})
	}
	wait = sync.OnceValue(group.Wait)
	t.Cleanup(func() { cancel(); _ = wait() })
	return clients, reported, wait
}

// log collects the output of bridges and programs.
type log struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func request(t *testing.T, timeout time.Duration, method, url, text string) (int, string) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	asked, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(text))
	require.NoError(t, err)
	response, err := http.DefaultClient.Do(asked)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.StatusCode, string(answer)
}

func TestBridges(t *testing.T) {
	clients, reported, wait := cluster(t, "right")
	awaitReady(t, clients)
	url := "http://" + clients["n1"] + "/kv/"
	code, answer := request(t, 5*time.Second, "GET", url+"8", "")
	require.Equal(t, 200, code)
	require.JSONEq(t, `{"a": [1]}`, answer, "values are any JSON")
	require.Eventually(t, func() bool { // messages may be lost before the nodes have found each other
		_, answer = request(t, time.Second, "GET", url+"2", "")
		return answer == `"\"n2\""`
	}, 10*time.Second, time.Millisecond, "a node asks another one")
	code, answer = request(t, 5*time.Second, "GET", url+"0", "")
	require.Equal(t, 200, code)
	require.Equal(t, `"there is no no-kv here"`, answer, "services that there are none of")
	require.Contains(t, reported.String(), "a word to the log")
	require.Contains(t, reported.String(), "invalid message")

	code, _ = request(t, 5*time.Second, "GET", url+"80", "")
	require.Equal(t, 404, code, "null is not allowed")
	code, _ = request(t, 5*time.Second, "GET", url+"81", "")
	require.Equal(t, 502, code)

	for value, want := range map[string]int{"0": 200, "11": 503, "14": 503, "13": 504, "1001": 504, "1000": 502, "20": 503} {
		code, _ = request(t, 5*time.Second, "PUT", url+"8", value)
		require.Equal(t, want, code, value)
	}
	for value, want := range map[string]int{"0": 200, "22": 409, "20": 409, "11": 503, "21": 503} {
		code, _ = request(t, 5*time.Second, "POST", url+"8", `{"from": 1, "to": `+value+`}`)
		require.Equal(t, want, code, value)
	}
	code, _ = request(t, 50*time.Millisecond, "PUT", url+"8", "2000")
	require.Zero(t, code, "no answer is none")
	code, _ = request(t, 5*time.Second, "PUT", url+"k", "1")
	require.Equal(t, 503, code, "a key is JSON")

	code, _ = request(t, 5*time.Second, "GET", url+"9", "")
	require.NotEqual(t, 200, code)
	require.ErrorContains(t, wait(), "the program has ended: exit status 0")
}

func awaitReady(t *testing.T, clients map[string]string) {
	t.Cleanup(http.DefaultClient.CloseIdleConnections)
	for _, addr := range clients {
		require.Eventually(t, func() bool {
			code, _ := request(t, time.Second, "GET", "http://"+addr+"/ready", "")
			return code == 200
		}, 10*time.Second, 10*time.Millisecond)
	}
}

func TestLongLines(t *testing.T) {
	clients, _, _ := cluster(t, "right")
	awaitReady(t, clients)
	_, answer := request(t, 20*time.Second, "GET", "http://"+clients["n1"]+"/kv/82", "")
	require.Equal(t, "1", answer)
}

type fakeNode struct {
	node.Node
	name, addr string
}

func (n fakeNode) Name() string       { return n.name }
func (n fakeNode) Addr(string) string { return n.addr }

func TestNodesShareTheServicesOfTheirCluster(t *testing.T) {
	var hub services.Hub
	for range 2 { // the second cluster starts afresh
		clients, _, _ := cluster(t, "right")
		awaitReady(t, clients)
		for i, name := range []string{"n1", "n2", "n1", "n3"} {
			require.NoError(t, hub.Connect(t.Context(), fakeNode{name: name, addr: clients[name]}))
			_, answer := request(t, 20*time.Second, "GET", "http://"+clients[name]+"/kv/83", "")
			require.Equal(t, fmt.Sprint(i), answer)
		}
	}
}

func TestBodiesBetweenNodesAreNotDecoded(t *testing.T) {
	b := newBridge(Config{Node: "n2", Peers: map[string]string{"n1": "", "n2": ""}}, io.Discard)
	for _, body := range []string{`{"msg_id": "a-1", "in_reply_to": [1]}`, `7`} {
		text := `{"id": "x", "src": "n1", "dest": "n0", "body": ` + body + `}`
		b.route([]byte(text))
		require.Len(t, b.queues["n0"].lines, 1)
		require.Equal(t, text+"\n", string(<-b.queues["n0"].lines))
	}
}

func TestAQueueIsBoundedInBytes(t *testing.T) {
	q, text := newQueue(), make([]byte, 1<<20)
	for range queued {
		q.offer(text)
	}
	require.Len(t, q.lines, maxLine/len(text))
	q.markTaken(<-q.lines)
	q.offer(text)
	require.Len(t, q.lines, maxLine/len(text))
}

func TestAProgramThatRefusesInit(t *testing.T) {
	_, _, wait := cluster(t, "mute")
	require.ErrorContains(t, wait(), `the program answered init with "error": no`)
}

func TestWrongConfigs(t *testing.T) {
	for want, c := range map[string]Config{
		"no program to run":                 {Node: "n1", Peers: map[string]string{"n1": ""}},
		"n4 is not among the nodes [n1 n2]": {Node: "n4", Peers: map[string]string{"n1": "", "n2": ""}, Command: []string{"x"}},
		`invalid node name "one"`:           {Node: "one", Command: []string{"x"}},
	} {
		require.ErrorContains(t, Serve(t.Context(), c, io.Discard), want)
	}
}

// A client's name identifies its node, and is unique across bridges.
func TestNamesOfClients(t *testing.T) {
	names := map[string]bool{}
	for _, node := range []string{"n1", "n12"} {
		b := &bridge{Node: node, clients: clientSerials}
		for range 100 {
			name := b.newClient()
			_, err := strconv.ParseInt(name[1:], 10, 32)
			require.NoError(t, err)
			owner, ok := ownerOf(name)
			require.True(t, ok)
			require.Equal(t, node, owner)
			require.False(t, names[name])
			names[name] = true
		}
	}
	for _, name := range []string{"n1", "lin-kv", "c1", "cx"} {
		_, ok := ownerOf(name)
		require.False(t, ok, name)
	}
}
