package redis

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness/node"
)

// member holds the flags of one member, which is a server and a sentinel.
type member struct {
	server, sentinel, servers, dir string
}

// serverOptions declares the flags of a member.
func serverOptions(f *flag.FlagSet) *member {
	m := &member{}
	f.StringVar(&m.server, "server", "", "where the server listens, host:port")
	f.StringVar(&m.sentinel, "sentinel", "", "where the sentinel listens, host:port")
	f.StringVar(&m.servers, "servers", "", "all servers, as host:port,host:port,...; the first is the initial primary")
	f.StringVar(&m.dir, "dir", "", "data directory")
	return m
}

// Serve runs a member until ctx is done, the harness exits, or its server or sentinel exits. It passes the flags in
// more to the server.
func (m *member) Serve(ctx context.Context, more []string, out io.Writer) error {
	if err := m.configure(); err != nil {
		return err
	}
	ctx, err := node.Watchdog(ctx)
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, command := range [][]string{
		append([]string{serverProgram, m.file("server")}, serverArguments(more)...), {sentinelProgram, m.file("sentinel")},
	} {
		group.Go(func() error {
			cmd := exec.CommandContext(ctx, command[0], command[1:]...)
			cmd.Stdout, cmd.Stderr = out, out
			defer node.KillWithParent(cmd)()
			if err := cmd.Run(); err != nil {
				return fmt.Errorf("%s: %w", command[0], err)
			}
			return fmt.Errorf("%s ended", command[0])
		})
	}
	return group.Wait()
}

// serverArguments splits flags of the form --name=value in two, because redis-server knows only --name value.
func serverArguments(flags []string) (args []string) {
	for _, f := range flags {
		if name, value, ok := strings.Cut(f, "="); ok && strings.HasPrefix(name, "--") {
			args = append(args, name, value)
		} else {
			args = append(args, f)
		}
	}
	return args
}

// quote writes a value for a configuration file, in which Redis splits lines at spaces.
func quote(value string) string {
	var b strings.Builder
	for _, c := range []byte(value) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			fmt.Fprintf(&b, `\x%02x`, c)
		} else {
			b.WriteByte(c)
		}
	}
	return `"` + b.String() + `"`
}

func (m *member) file(of string) string { return filepath.Join(m.dir, of+".conf") }

// configure writes the configuration files on the first start only, because the server and the sentinel later store
// their state in them.
func (m *member) configure() error {
	host, port, err := net.SplitHostPort(m.server)
	if err != nil {
		return fmt.Errorf("--server: %w", err)
	}
	servers := strings.Split(m.servers, ",")
	primaryHost, primaryPort, err := net.SplitHostPort(servers[0])
	if err != nil {
		return fmt.Errorf("--servers: %w", err)
	}
	server := fmt.Sprintf(`bind %s
port %s
dir %s
protected-mode no
save ""
appendonly yes
repl-diskless-sync yes
repl-diskless-sync-delay 0
`, host, port, quote(m.dir))
	if m.server != servers[0] {
		server += fmt.Sprintf("replicaof %s %s\n", primaryHost, primaryPort)
	}
	host, port, err = net.SplitHostPort(m.sentinel)
	if err != nil {
		return fmt.Errorf("--sentinel: %w", err)
	}
	sentinel := fmt.Sprintf(`bind %s
port %s
dir %s
protected-mode no
sentinel monitor %s %s %s %d
sentinel down-after-milliseconds %[4]s %[8]d
sentinel failover-timeout %[4]s %[9]d
sentinel parallel-syncs %[4]s 1
`, host, port, quote(m.dir), primaryName, primaryHost, primaryPort, len(servers)/2+1,
		downAfter.Milliseconds(), failoverTimeout.Milliseconds())
	return errors.Join(writeIfAbsent(m.file("server"), server), writeIfAbsent(m.file("sentinel"), sentinel))
}

// writeIfAbsent writes a file unless it exists.
func writeIfAbsent(path, text string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.WriteFile(path, []byte(text), 0o600)
}
