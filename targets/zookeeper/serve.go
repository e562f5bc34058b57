package zookeeper

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/sunder-dev/sunder/harness/node"
)

// server holds the flags of one server.
type server struct {
	id                   int
	servers, client, dir string
}

// options declares the flags of a server.
func options(f *flag.FlagSet) *server {
	s := &server{}
	f.IntVar(&s.id, "id", 0, "this server: 1, 2, ...")
	f.StringVar(&s.servers, "servers", "", "all servers, as ID=HOST:PEER_PORT:ELECTION_PORT,...")
	f.StringVar(&s.client, "client", "", "where to listen for clients, host:port")
	f.StringVar(&s.dir, "dir", "", "data directory")
	return s
}

// check validates the flags and the extra lines for zoo.cfg.
func (s *server) check(more []string) error {
	if _, _, err := net.SplitHostPort(s.client); err != nil {
		return fmt.Errorf("--client: %w", err)
	}
	if s.dir == "" {
		return errors.New("--dir: a data directory is required")
	}
	if !utf8.ValidString(s.dir) {
		return fmt.Errorf("--dir: Java cannot open %q, which is not UTF-8", s.dir)
	}
	known := false
	for one := range strings.SplitSeq(s.servers, ",") {
		id, _, ok := strings.Cut(one, "=")
		if !ok {
			return fmt.Errorf("--servers: %q is not of the form 1=host:port:port", one)
		}
		known = known || id == strconv.Itoa(s.id)
	}
	if !known {
		return fmt.Errorf("--id: %d is not in --servers", s.id)
	}
	for _, line := range more {
		if name, _, ok := strings.Cut(line, "="); !ok || name == "" || strings.ContainsAny(line, "\n\r") {
			return fmt.Errorf("%q is not of the form NAME=VALUE, as in zoo.cfg", line)
		}
	}
	return nil
}

// Serve runs a server until ctx is done, the harness exits, or the server exits. It adds the lines in more to zoo.cfg.
func (s *server) Serve(ctx context.Context, more []string, out io.Writer) error {
	p, err := find()
	if err != nil {
		return err
	}
	config := filepath.Join(s.dir, "zoo.cfg")
	if err := errors.Join(
		os.MkdirAll(s.dir, 0o700),
		os.WriteFile(config, []byte(s.config(more)), 0o600),
		os.WriteFile(filepath.Join(s.dir, "myid"), []byte(strconv.Itoa(s.id)), 0o600),
	); err != nil {
		return err
	}
	ctx, err = node.Watchdog(ctx)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, p.java,
		// A server holds little data and restarts often, so tune the JVM for startup time.
		"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xshare:auto",
		"-Djava.net.preferIPv4Stack=true", "-Dorg.slf4j.simpleLogger.logFile=System.out",
		"-cp", p.classPath, "org.apache.zookeeper.server.quorum.QuorumPeerMain", config)
	cmd.Stdout, cmd.Stderr = out, out
	cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8") // Java encodes file names by the locale
	defer node.KillWithParent(cmd)()
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("java: %w", err)
	}
	return errors.New("the server ended")
}

// config returns the server's zoo.cfg. ZooKeeper turns unknown keys into system properties.
func (s *server) config(more []string) string {
	host, port, _ := net.SplitHostPort(s.client) // it was checked
	lines := []string{
		"dataDir=" + strings.ReplaceAll(s.dir, `\`, `\\`),
		"clientPortAddress=" + host,
		"clientPort=" + port,
		fmt.Sprintf("tickTime=%d", tick.Milliseconds()),
		"initLimit=20",
		fmt.Sprintf("syncLimit=%d", syncLimit),
		"maxSessionTimeout=60000",
		"maxClientCnxns=0", // all clients share one address
		"admin.enableServer=false",
		"4lw.commands.whitelist=srvr",
		// Without these, an election among servers that were cut off takes up to a minute.
		"fastleader.maxNotificationInterval=1000",
		"cnxTimeout=500",
		"preAllocSize=1024", // in KiB, the step by which a log file grows
	}
	lines = append(lines, more...)
	for one := range strings.SplitSeq(s.servers, ",") {
		lines = append(lines, "server."+one)
	}
	var text strings.Builder
	for _, line := range lines {
		text.WriteString(asASCII(line) + "\n")
	}
	return text.String()
}

// asASCII escapes a line of a Java properties file, which the server reads as Latin-1.
func asASCII(line string) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(line)) {
		if unit < ' ' || unit > '~' {
			fmt.Fprintf(&b, `\u%04x`, unit)
		} else {
			b.WriteByte(byte(unit))
		}
	}
	return b.String()
}
