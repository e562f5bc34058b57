package fleettest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/rpc"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/node"
)

// stubCommand is the first argument of a test binary that runs as a node. The data directory and the addresses for
// peers and clients follow.
const stubCommand = "fleettest-stub"

// ServeIfStub runs the suite's stub server and exits, if a fleet of [Config].NewForStub started the program. Otherwise
// it returns at once. Call it first in TestMain.
func ServeIfStub() {
	if len(os.Args) == 5 && os.Args[1] == stubCommand {
		fmt.Fprintln(os.Stderr, "stub:", serveStub(os.Args[2], os.Args[3], os.Args[4]))
		os.Exit(1)
	}
}

// A stub is a server that does only what the suite asks of it, so the effect of each fault is known.
type stub struct {
	dir   string
	clock *clock.Clock
	site  *failpoint.Site
}

const stubFailpoint = "stubReached"

func serveStub(dir, peer, client string) error {
	if watchdog, err := strconv.Atoi(os.Getenv(node.WatchdogEnv)); err == nil {
		go func() {
			_, _ = io.Copy(io.Discard, os.NewFile(uintptr(watchdog), "watchdog")) // it ends with the controller
			os.Exit(1)
		}()
	}
	own, err := clock.Own()
	s := stub{dir, own, failpoint.Serve().Add(failpoint.Point{Name: stubFailpoint, CanFail: true})}
	server := rpc.NewServer()
	if err := errors.Join(err, os.MkdirAll(dir, 0o700), server.RegisterName("Stub", s)); err != nil {
		return err
	}
	var config net.ListenConfig
	peers, err := config.Listen(context.Background(), "tcp", peer) // the kernel accepts their few bytes
	if err != nil {
		return err
	}
	defer peers.Close()
	clients, err := config.Listen(context.Background(), "tcp", client)
	if err != nil {
		return err
	}
	server.Accept(clients)
	return net.ErrClosed
}

// Program returns the path with which the stub was started.
func (stub) Program(_ string, path *string) error {
	*path = os.Args[0]
	return nil
}

// Getenv returns a variable of its environment.
func (stub) Getenv(name string, value *string) error {
	*value = os.Getenv(name)
	return nil
}

// Second returns the real length of a second of its clock.
func (s stub) Second(_ string, length *string) error {
	*length = s.clock.Real(time.Second).String()
	return nil
}

// Reach passes the failpoint, and says whether that made it fail.
func (s stub) Reach(_ string, failed *string) error {
	*failed = strconv.FormatBool(s.site.Reach())
	return nil
}

// Append appends "a" to a file, which it creates if necessary.
func (s stub) Append(name string, _ *string) error {
	return s.withFile(name, func(f *os.File) error {
		_, err := f.WriteString("a")
		return err
	})
}

// Sync syncs a file.
func (s stub) Sync(name string, _ *string) error { return s.withFile(name, (*os.File).Sync) }

func (s stub) withFile(name string, do func(*os.File) error) error {
	f, err := os.OpenFile(filepath.Join(s.dir, name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(do(f), f.Close())
}

// noFile is the content of a file that does not exist.
const noFile = "no file"

// Read returns the content of a file, whose path may be relative to the data directory.
func (s stub) Read(path string, content *string) error {
	if !filepath.IsAbs(path) {
		path = filepath.Join(s.dir, path)
	}
	data, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		data, err = []byte(noFile), nil
	}
	*content = string(data)
	return err
}

// RequestVote sends that message of hashicorp/raft to a peer.
func (stub) RequestVote(addr string, _ *string) error {
	conn, err := new(net.Dialer).DialContext(context.Background(), "tcp", addr)
	if err != nil {
		return err
	}
	_, err = io.WriteString(conn, "\x01\x81\xa4Term\x07")
	return errors.Join(err, conn.Close())
}
