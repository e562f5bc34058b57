//go:build integration

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

func TestDoctorShowsAMistakeInATargetFile(t *testing.T) {
	clitest.NeedTools(t, "python3")
	t.Setenv("TMPDIR", t.TempDir()) // the logs of a failed trial stay
	text, err := os.ReadFile(theStore)
	require.NoError(t, err)
	dir, err := filepath.Abs(filepath.Dir(theStore))
	require.NoError(t, err)
	wrong := strings.NewReplacer("{{.Dir}}", dir, "absent: [404]", "absent: [410]").Replace(string(text))
	code, stdout, stderr := typed(t, "doctor", "--timeout", "1m", "--target", writeFile(t, "wrong.yaml", wrong))
	require.Equal(t, child.Usage, code, "%s%s", stdout, stderr)
	require.Regexp(t, `no +read of a missing key at n\d: .*\n +> GET /trial.0\n +< 404.*\n +expected absent`, stdout)
}

// The program forwards requests to n0, and from there to the service lin-kv. Its message IDs are strings.
const usesServices = `
import json, sys
waiting = {}
def say(to, body):
    print(json.dumps({"src": me, "dest": to, "body": body}), flush=True)
for line in sys.stdin:
    m = json.loads(line)
    b = m["body"]
    if b["type"] == "init":
        me = b["node_id"]
        say(m["src"], {"type": "init_ok", "in_reply_to": b["msg_id"]})
    elif "in_reply_to" in b:
        to, was = waiting.pop(b["in_reply_to"])
        say(to, {**b, "in_reply_to": was})
    else:
        id = f"{m['src']}/{b['msg_id']}"
        waiting[id] = m["src"], b["msg_id"]
        say("lin-kv" if me == "n0" else "n0", {**b, "msg_id": id})
`

func TestDoctorPassesAMaelstromProgramThatUsesServices(t *testing.T) {
	clitest.NeedTools(t, "python3")
	clitest.Parallel(t)
	file := "maelstrom: lin-kv\nprogram: python3\narguments: [" + writeFile(t, "proxy.py", usesServices) + "]\n"
	code, stdout, stderr := typed(t, "doctor", "--timeout", "1m", "--target", writeFile(t, "proxy.yaml", file))
	require.Zero(t, code, "%s%s", stdout, stderr)
	require.Contains(t, stdout, "ok   read at n3: value 1")
	require.Regexp(t, `ok   pause n\d: confirmed`, stdout)
}
