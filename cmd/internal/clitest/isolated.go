package clitest

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// IsolatedEnv is set in the process of a test that is [Isolated].
const IsolatedEnv = "SUNDER_TEST_ISOLATED"

// starvedRun matches the summary of a starved run without a verdict, in the log of a test that may have other runs.
var starvedRun = regexp.MustCompile(`(?m)^\s*UNKNOWN  .*; the machine was starved`)

// Isolated reports whether a test runs in its own network, mount and PID namespaces. If not, it repeats the test in
// new ones, and the caller returns. The test then reaches only what it creates, and leaves no process behind.
// If the test fails with a run that was starved, it is retried as a whole.
func Isolated(t testing.TB) bool {
	if os.Getenv(IsolatedEnv) != "" {
		Shell(t, "ip link set lo up && mount -t tmpfs tmpfs /run")
		return true
	}
	if os.Getuid() != 0 {
		Missing(t, "sshd and its namespaces need root")
	}
	NeedTools(t, "unshare", "ip")
	name := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	args := []string{"--net", "--pid", "--mount-proc", "--kill-child", os.Args[0], "-test.v", "-test.run=" + name}
	b, benchmark := t.(*testing.B)
	if benchmark {
		args = append(args, "-test.run=^$", "-test.benchtime=1x", "-test.bench="+name)
	}
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") {
			args = append(args, "-"+f.Name+"="+f.Value.String())
		}
	})
	code, output := RetryStarved(t, func() (int, string) {
		cmd := exec.CommandContext(t.Context(), "unshare", args...)
		cmd.Env = append(os.Environ(), IsolatedEnv+"=1")
		output, err := cmd.CombinedOutput()
		switch {
		case err == nil:
			return child.Valid, string(output)
		case starvedRun.Match(output):
			return child.Unknown, string(output)
		}
		return child.Error, fmt.Sprintf("%s%v", output, err)
	})
	require.Equal(t, child.Valid, code, output)
	if benchmark {
		fmt.Print(output)
		b.SkipNow() // the figures are those of the inner process
	}
	require.Contains(t, output, "--- PASS: "+t.Name())
	t.Log(output)
	return false
}
