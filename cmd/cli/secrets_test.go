package cli

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/secret"
)

// talkative is a target file whose server prints all that it was given, with names and without, and exits.
const talkative = `
name: talkative
program: sh
nodes: 1
ports: [client]
arguments:
  - -c
  - 'echo "$@" >%s; echo "fatal: $@ $API_TOKEN"; echo "${2#*=}"; exit 1'
  - sh
  - --upstream=https://user:made-up-of-url@localhost
environment: {API_TOKEN: made-up-of-env}
headers: {Authorization: Bearer made-up-of-header}
read: {method: GET, path: "/{{.Key}}?token=made-up-of-path", value: value}
write: {method: PUT, path: "/{{.Key}}", body: '{"value": {{json .Value}}, "password": "made-up-of-body"}'}
`

// textOfFiles returns the names and the contents of all files below a directory.
func textOfFiles(t *testing.T, dir string) string {
	t.Helper()
	var all strings.Builder
	decoder, err := zstd.NewReader(nil)
	require.NoError(t, err)
	defer decoder.Close()
	require.NoError(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		if err == nil && filepath.Ext(path) == ".zst" {
			text, err = decoder.DecodeAll(text, nil)
		}
		fmt.Fprintf(&all, "%s:\n%s\n", path, text)
		return err
	}))
	return all.String()
}

func TestNoCommandWritesASecret(t *testing.T) {
	clitest.Parallel(t)
	const flag = "db-password=made-up-of-flag"
	for name, line := range map[string]string{
		"run":       "run --target TARGET --fleet local --target-flag FLAG --verbose -o OUT",
		"json":      "run --target TARGET --fleet local --target-flag FLAG --format json -o OUT",
		"suite":     "suite SUITE -o OUT/night --memory OUT/memory",
		"search":    "search --target TARGET --fleet local --target-flag FLAG --time-budget 1m --time-limit 1s -o OUT",
		"doctor":    "doctor --target TARGET --fleet local --target-flag FLAG",
		"repeat":    "repeat REPRODUCER --target TARGET --allow target-flag=FLAG --tries 1 -o OUT",
		"dry run":   "run --target TARGET --target-flag FLAG --dry-run",
		"list":      "suite SUITE --list",
		"a mistake": "run --target-flag FLAG,a=b,nonsense",
	} {
		t.Run(name, func(t *testing.T) {
			clitest.Parallel(t)
			out, got := t.TempDir(), filepath.Join(t.TempDir(), "arguments")
			target := writeFile(t, "talkative.yaml", fmt.Sprintf(talkative, got))
			settings := fmt.Sprintf("target: %q, fleet: local, nemesis: none, flags: {target-flag: %s}", target, flag)
			args := strings.NewReplacer(
				"TARGET", target, "FLAG", flag, "OUT", out,
				"SUITE", writeFile(t, "s.yaml", "runs: [{"+settings+"}]"),
				"REPRODUCER", writeFile(t, "r.yaml", "{finding: linear/stale-read, "+settings+"}"),
			).Replace(line)

			code, stdout, stderr := inOwnProcess(t, strings.Fields(args)...)
			written := stdout + stderr + textOfFiles(t, out)
			require.NotContains(t, written, "made-up-of")
			require.Regexp(t, `\$\{SUNDER_SECRET_DB_PASSWORD\}|\[secret\]`, written)
			if code != child.Valid && name != "a mistake" {
				require.Contains(t, string(storedBytes(t, got)), "--"+flag, "the server gets the secret itself")
			}
		})
	}
}

func TestAPrintedCommandReadsItsSecretFromTheEnvironment(t *testing.T) {
	got := filepath.Join(t.TempDir(), "arguments")
	target := writeFile(t, "talkative.yaml", fmt.Sprintf(talkative, got))
	args := []string{"run", "--target", target, "--fleet", "local", "--target-flag", "pin=${SUNDER_SECRET_PIN}", "-o", t.TempDir()}

	code, _, stderr := inOwnProcess(t, args...)
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "SUNDER_SECRET_PIN")

	t.Setenv("SUNDER_SECRET_PIN", "made-up-of-variable")
	_, stdout, stderr := inOwnProcess(t, args...)
	require.Contains(t, string(storedBytes(t, got)), "--pin=made-up-of-variable")
	require.NotContains(t, stdout+stderr+textOfFiles(t, args[len(args)-1]), "made-up-of")
}

func TestAFaultOrAnImageIsNoSecret(t *testing.T) {
	for kept, args := range map[string][]string{
		"bridge":   {"run", "--nemesis", "partition:bridge@nobody"},
		"jittery":  {"run", "--nemesis=kill,pause+delay:jittery@nobody"},
		"v3.6.999": {"run", "--no-such-flag", "--image", "etcd:v3.6.999@sha256:4f2a"},
	} {
		code, _, stderr := typed(t, args...)
		require.Equal(t, child.Usage, code, stderr)
		require.Equal(t, kept, secret.Mask(kept))
	}

	_, _, stderr := typed(t, "run", "--nodes", "admin:hunter77@db")
	require.Contains(t, stderr, "admin:[secret]@db")
}
