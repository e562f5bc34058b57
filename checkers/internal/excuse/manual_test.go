package excuse

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "rewrite docs/reference/excuses.md")

func TestTheManualHasTheTable(t *testing.T) {
	const path, command = "../../../docs/reference/excuses.md", "go test ./checkers/internal/excuse -update"
	var page strings.Builder
	page.WriteString("# Excuses\n\nA checker lets an anomaly pass only if the history shows one of these events. " +
		"[How histories are checked](checking.md#what-a-pass-covers)\nexplains how they are counted.\n")
	for effect, heading := range []string{
		Allowed:    "Allowed\n\nThe item is counted as excused, and the run may be valid.",
		Undecided:  "Undecided\n\nThe verdict is `unknown` instead of `invalid`.",
		Attributed: "Preconditions of known bugs\n\nThe violation gets the signature of a [known bug](../etcd-consul/nightly.md#known-bugs). Without the precondition it gets another one, and counts.",
	} {
		fmt.Fprintf(&page, "\n## %s\n\n| excuse | checkers | event | anomaly | node | how long | why |\n%s|\n", heading, strings.Repeat("| --- ", 7))
		for _, r := range Table {
			if r.Effect == Effect(effect) {
				fmt.Fprintf(&page, "| `%s` | %s | %s | %s | %s | %s | %s |\n", r.Name, cmp.Or(strings.Join(r.Checkers, ", "), "all"),
					r.Event, r.Anomaly, r.Node, r.Period, r.Why)
			}
		}
	}
	fmt.Fprintf(&page, "\n<!-- Generated from checkers/internal/excuse. To update: %s -->\n", command)
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(page.String()), 0o644))
	}
	got, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, page.String(), string(got), "run: "+command)
}
