package cli

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports/score"
)

var updateDocs = flag.Bool("update", false, "write the generated tables of the README anew")

// The tables of the README that sunder could print are those that it would print.
func TestGeneratedTables(t *testing.T) {
	c := Default()
	rows := map[string]score.Row{}
	for _, file := range []string{"score.json", "score-servers.json"} { // of the built-in Raft, and of servers that others wrote
		scored, err := score.Read(filepath.Join(root, "docs", file))
		require.NoError(t, err)
		for _, r := range scored.Rows(sunder.DefaultProfile) {
			rows[r.Bug] = r
		}
	}
	bugs := "| planted bug | in | after | what is wrong | found | half of the runs after |\n| --- | --- | --- | --- | --- | --- |\n"
	for _, b := range c.planted() {
		mark, found, after := "", "–", "–"
		if b.HeldOut {
			mark = " (held out)"
		}
		if b.NotByDefault {
			found = "by tests of the core"
			if b.Hunt != "" {
				found = "by a run of its own"
			}
		}
		if r, ok := rows[b.Name]; ok {
			found, after = fmt.Sprintf("%d of %d", r.Found, r.Runs), score.Seconds(r.Median)
		}
		bugs += fmt.Sprintf("| `%s`%s | %s | %s | %s | %s | %s |\n", b.Name, mark, b.Layer, b.Source, b.About, found, after)
	}
	nemeses := "| nemesis | what it does | shapes | aims | needs |\n| --- | --- | --- | --- | --- |\n"
	each(c.Nemeses, func(name string, f nemesis.Family) {
		var needs []string
		for _, n := range f.Needs() {
			needs = append(needs, "`"+string(n)+"`")
		}
		nemeses += fmt.Sprintf("| `%s` | %s | %s | %s | %s |\n", name, f.About, strings.Join(f.Shapes, ", "), strings.Join(f.Aims, ", "),
			strings.Join(needs, ", "))
	})
	path := filepath.Join(root, "README.md")
	readme, err := os.ReadFile(path)
	require.NoError(t, err)
	want := string(readme)
	for name, table := range map[string]string{"bugs": bugs, "nemeses": nemeses} {
		begin := "<!-- " + name + ": generated -->\n"
		from := strings.Index(want, begin)
		require.Positive(t, from, "the README has a place for %s", name)
		from += len(begin)
		to := from + strings.Index(want[from:], "<!-- end -->")
		want = want[:from] + table + want[to:]
	}
	if *updateDocs {
		require.NoError(t, os.WriteFile(path, []byte(want), 0o644))
		return
	}
	require.Equal(t, want, string(readme), "run: go test ./cmd/cli -run GeneratedTables -update")
}

// Every command has an example, and says what it is for.
func TestEveryCommandHasHelp(t *testing.T) {
	var look func(c *cobra.Command)
	look = func(c *cobra.Command) {
		require.NotEmpty(t, c.Short, c.Name())
		if c.Name() != "version" {
			require.NotEmpty(t, c.Example, c.Name())
		}
		for _, below := range c.Commands() {
			look(below)
		}
	}
	look(app{Catalogue: Default()}.newRoot())
}
