//go:build integration

package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

// exampleFiles maps the documentation's target files to the flags that they need, and to the checker of their reads.
var exampleFiles = map[string]struct{ flags, checker string }{
	"python/store.yaml":        {"--mix read=50,write=50", "linear"},
	"python/driven.yaml":       {"--mix read=50,write=50", "linear"},
	"maelstrom/register.yaml":  {"--mix read=50,write=50", "linear"},
	"maelstrom/lists.yaml":     {"", "cycles"},
	"maelstrom/registers.yaml": {"", "cycles"},
}

// localReadAnomaly matches the description of an anomaly that a read from a node's own state can cause.
const localReadAnomaly = `(?m)is not linearizable|^(Stale read|Non-monotonic read|Read inversion|` +
	`Not serializable( in (session|real-time) order)?): `

// Each example is valid as it stands, and invalid when its nodes answer reads from their own state.
func TestDescribedExamples(t *testing.T) {
	clitest.NeedTools(t, "python3")
	clitest.Parallel(t)
	for example, c := range exampleFiles {
		t.Run(example, func(t *testing.T) {
			clitest.Parallel(t)
			flags := c.flags + " --fleet local --min-rate 10 --target ../../docs/examples/" + example
			faults := []string{"isolate n2", "isolate n3"}
			if strings.HasPrefix(example, "python/") { // programs for Maelstrom keep nothing on disk
				faults[1] = "kill n3"
			}
			_, stderr := live(t, child.Valid, fastElections.run(t, flags, faults...)...)
			require.Contains(t, stderr, "(fleet local)")
			stdout, _ := live(t, child.Invalid, slowElections.run(t, flags+" --target-flag reads=local "+staleReads, "isolate n2", "isolate n3")...)
			// The partitions force a violation, but not its kind: a read that overtakes a copy can cause another first.
			require.Regexp(t, localReadAnomaly, stdout)
			require.Regexp(t, `(?m)^linearizable NO \(found by `+c.checker+`\)(; Porcupine also rejected .+)?$`, stdout)
			require.Contains(t, stdout, "finding: "+c.checker+"/")
		})
	}
}

func TestMisusedExamples(t *testing.T) {
	clitest.Parallel(t)
	clitest.NeedTools(t, "python3")
	code, stdout, stderr := typed(t, short(t, "--target", theStore, "--mix", "read=50,write=50", "--target-flag", "reads=loacl")...)
	require.Equal(t, child.Error, code, "%s%s", stdout, stderr)
	require.Contains(t, stderr, "invalid choice: 'loacl'", "the last words of the node")

	code, _, stderr = typed(t, short(t, "--target", "../../docs/examples/maelstrom/register.yaml", "--nemesis", "kill")...)
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "--nemesis: nemesis kill needs node.kill, which target register is not meant to survive")
}
