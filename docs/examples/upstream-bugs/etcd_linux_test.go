package upstreambugs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// etcdMember is a member of an etcd cluster on the loopback interface. Its methods end the test if they fail.
type etcdMember struct {
	t                  *testing.T
	program, name, log string
	clientURL, peerURL string
	cluster            string
	process            *exec.Cmd
}

// newEtcdCluster returns members that have not been started.
func newEtcdCluster(t *testing.T, program string, size int) (members []*etcdMember) {
	var listeners []net.Listener // they stay open until all ports are chosen, so that these differ
	freeURL := func() string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		listeners = append(listeners, l)
		return "http://" + l.Addr().String()
	}
	var peers []string
	for i := range size {
		m := &etcdMember{t: t, program: program, name: fmt.Sprint("n", i+1), clientURL: freeURL(), peerURL: freeURL()}
		m.log = filepath.Join(t.TempDir(), "log")
		members = append(members, m)
		peers = append(peers, m.name+"="+m.peerURL)
	}
	for _, l := range listeners {
		must(t, l.Close())
	}
	for _, m := range members {
		m.cluster = strings.Join(peers, ",")
	}
	return members
}

func (m *etcdMember) start(dataDir string, flags ...string) {
	log, err := os.Create(m.log)
	must(m.t, err)
	defer log.Close()
	m.process = exec.Command(m.program, append(flags,
		"--name="+m.name, "--data-dir="+dataDir, "--initial-cluster="+m.cluster, "--logger=zap",
		"--listen-peer-urls="+m.peerURL, "--initial-advertise-peer-urls="+m.peerURL,
		"--listen-client-urls="+m.clientURL, "--advertise-client-urls="+m.clientURL)...)
	m.process.Env = []string{} // etcd also reads its settings from the environment
	m.process.Stderr = log
	m.process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(m.t, m.process.Start())
	m.t.Cleanup(func() { m.stop(syscall.SIGKILL) })
}

// stop ends the process, if there is one.
func (m *etcdMember) stop(signal syscall.Signal) {
	if m.process != nil && m.process.Process.Signal(signal) == nil {
		_ = m.process.Wait() // the error only reports the signal
	}
	m.process = nil
}

// keyRange is a request of etcd's JSON gateway.
type keyRange struct {
	Key       []byte `json:"key"`
	RangeEnd  []byte `json:"range_end,omitempty"`
	CountOnly bool   `json:"count_only,omitempty"`
}

func (m *etcdMember) put(key string) { m.call("put", keyRange{Key: []byte(key)}) }

// countKeys makes a linearizable read of all keys.
func (m *etcdMember) countKeys() int {
	return m.call("range", keyRange{Key: []byte{0}, RangeEnd: []byte{0}, CountOnly: true})
}

var client = &http.Client{Timeout: 3 * time.Second}

// call repeats a request until it succeeds, and returns the count in the response.
func (m *etcdMember) call(method string, request keyRange) (count int) {
	body, err := json.Marshal(request)
	must(m.t, err)
	var response struct {
		Count int `json:"count,string"`
	}
	m.await("answer a "+method, func() bool {
		r, err := client.Post(m.clientURL+"/v3/kv/"+method, "application/json", bytes.NewReader(body))
		if err != nil {
			return false
		}
		defer r.Body.Close()
		return r.StatusCode == http.StatusOK && json.NewDecoder(r.Body).Decode(&response) == nil
	})
	return response.Count
}

func (m *etcdMember) awaitLog(message string) {
	m.await("log "+message, func() bool {
		text, _ := os.ReadFile(m.log) // start has created it
		return bytes.Contains(text, []byte(message))
	})
}

func (m *etcdMember) await(what string, done func() bool) {
	for deadline := time.Now().Add(30 * time.Second); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			text, _ := os.ReadFile(m.log)
			m.t.Fatalf("%s did not %s; its log ends with:\n%s", m.name, what, text[max(0, len(text)-2000):])
		}
	}
}
