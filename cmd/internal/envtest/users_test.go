//go:build linux && environments

package envtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/foreign"
)

// visitorID is the user and group ID of a [visitor].
const visitorID = 54321

// A visitor is a plain user who may use sudo, and whose home has mode 750 and contains only sunder. The account exists
// only in the mount namespace of each command, so that even a killed test leaves none behind.
type visitor struct {
	t         *testing.T
	etc, home string
}

func newVisitor(t *testing.T) visitor {
	if os.Geteuid() != 0 {
		clitest.Missing(t, "only root can act as another user")
	}
	clitest.NeedTools(t, "unshare", "setpriv", "sudo")
	dir, err := os.MkdirTemp("", "visitor-") // the parent of t.TempDir is closed to other users
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	require.NoError(t, os.Chmod(dir, 0o755))

	v := visitor{t: t, etc: t.TempDir(), home: filepath.Join(dir, "home")}
	require.NoError(t, os.Mkdir(v.home, 0o750))
	for name, text := range map[string]string{
		"passwd":  fmt.Sprintf("root:*:0:0::/root:/bin/sh\nvisitor:*:%d:%[1]d::%s:/bin/sh\n", visitorID, v.home),
		"group":   fmt.Sprintf("root:*:0:\nvisitor:*:%d:\n", visitorID),
		"sudoers": "Defaults !fqdn, !syslog\nvisitor ALL=(ALL) NOPASSWD: ALL\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(v.etc, name), []byte(text), 0o444))
	}
	self, err := os.Executable()
	require.NoError(t, err)
	v.give(self, "sunder")
	return v
}

// give copies a program to a path in the home.
func (v visitor) give(program, path string) {
	const script = `install -D "$1" "$2" && chown -R "$3:$3" "$4"`
	out, err := exec.Command("sh", "-c", script, "sh", program, filepath.Join(v.home, path), fmt.Sprint(visitorID), v.home).CombinedOutput()
	require.NoError(v.t, err, string(out))
}

// command returns a shell command of the visitor, in the home and with no Go on the PATH.
func (v visitor) command(line string) *exec.Cmd {
	const login = `for file in passwd group sudoers; do mount --bind "$1/$file" "/etc/$file"; done
cd "$HOME"
exec setpriv --reuid visitor --regid visitor --clear-groups sh -c "$2"`
	cmd := exec.CommandContext(v.t.Context(), "unshare", "--mount", "sh", "-ec", login, "login", v.etc, line)
	cmd.Env = []string{"HOME=" + v.home, "PATH=/usr/sbin:/usr/bin:/sbin:/bin"}
	return cmd
}

// briefRun has the arguments of a run with three crashes, in the working directory.
const briefRun = "run --profile fixed --nodes 3 --seed 1 --rate 200 --time-limit 8s --nemesis kill@one=1s/1500ms"

func TestEnvironmentPlainUser(t *testing.T) {
	v := newVisitor(t)
	for _, fleet := range []string{"local", "netns"} {
		require.Contains(t, clitest.LiveProcess(t, v.command("./sunder "+briefRun+" --fleet "+fleet)), "on the fleet "+fleet)
	}
}

func TestEnvironmentSudo(t *testing.T) {
	clitest.NeedTools(t, "pg_lsclusters")
	program := builtEtcd(t)
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	v := newVisitor(t)
	v.give(program, filepath.Join(".cache", strings.TrimPrefix(program, cache)))

	const sudo = "sudo --preserve-env=HOME ./sunder "
	clitest.LiveProcess(t, v.command(sudo+briefRun+" --fleet netns --target etcd --workload register"))
	// PostgreSQL refuses to run as root, but must still reach its data in the home.
	clitest.LiveProcess(t, v.command(sudo+"run --target example:postgres --seed 1 --nemesis none --time-limit 6s"))

	// The runs have left a directory of root. The refusal ends with a command that helps.
	asUser := "./sunder " + briefRun + " --fleet netns"
	refused := v.command(asUser)
	out, _ := refused.CombinedOutput()
	require.Equal(t, child.Usage, refused.ProcessState.ExitCode(), string(out))
	_, remedy, found := strings.Cut(string(out), "take it back: ")
	require.True(t, found, string(out))
	remedy, _, _ = strings.Cut(remedy, "\n")
	require.Contains(t, remedy, foreign.Quote(filepath.Join(v.home, "runs")))
	clitest.LiveProcess(t, v.command(remedy+" && "+asUser))
}

// arm64Magic registers an emulator with binfmt_misc for the ELF header of an arm64 program.
const arm64Magic = `:arm64:M::\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00::%s:F`

func TestEnvironmentARM64(t *testing.T) {
	clitest.NeedTools(t, "go", "qemu-aarch64-static", "unshare")
	emulator, err := exec.LookPath("qemu-aarch64-static")
	require.NoError(t, err)
	program := filepath.Join(t.TempDir(), "sunder")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, root+"/cmd/sunder")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOARCH=arm64")
	out, err := build.CombinedOutput()
	require.NoError(t, err, string(out))

	for name, want := range map[string]int{"etcd-kv-valid": child.Valid, "raft-ack-before-fsync": child.Invalid} {
		t.Run(name, func(t *testing.T) {
			recorded := storedBytes(t, root, "cmd/cli/testdata/recorded", name+".jsonl.zst")
			dir := filepath.Dir(writeFile(t, "history.jsonl.zst", string(recorded)))
			check := exec.CommandContext(t.Context(), emulator, program, "check", dir)
			out, _ := check.CombinedOutput()
			require.Equal(t, want, check.ProcessState.ExitCode(), string(out))

			out, _ = exec.CommandContext(t.Context(), emulator, program, "report", dir).CombinedOutput()
			require.FileExists(t, filepath.Join(dir, "report.html"), string(out))
			verdict := map[int]string{child.Valid: "✓ VALID", child.Invalid: "✓ FOUND AS EXPECTED"}[want]
			require.Contains(t, string(storedBytes(t, dir, "report.html")), verdict)
		})
	}

	// The nodes are copies of sunder, so the kernel must start the emulator. Since Linux 6.7, a user namespace can
	// have its own table for that.
	t.Run("run", func(t *testing.T) {
		emulated := func(args ...string) *exec.Cmd {
			const script = `mount -t binfmt_misc none "$1"; printf %s "$2" >"$1/register"; shift 2; exec "$@"`
			prefix := []string{"--map-root-user", "--mount", "sh", "-ec", script, "sh", t.TempDir(), fmt.Sprintf(arm64Magic, emulator), program}
			return exec.CommandContext(t.Context(), "unshare", append(prefix, args...)...)
		}
		if out, err := emulated("version").CombinedOutput(); err != nil {
			t.Skipf("this kernel has no private binfmt_misc: %v: %s", err, out)
		}
		// The speed of an emulator says nothing about sunder.
		args := append(strings.Fields(briefRun), "--fleet", "local", "--min-rate", "1", "-o", t.TempDir())
		clitest.LiveProcess(t, emulated(args...))
	})
}
