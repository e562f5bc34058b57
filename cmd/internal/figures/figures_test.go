package figures

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/reports/score"
)

var update = flag.Bool("update", false, "rewrite the figures")

func TestFiguresAreCurrent(t *testing.T) {
	t.Chdir("../../..")
	figures := scoreFigures(t)
	maps.Copy(figures, benchmarkFigures(t))
	unused := maps.Clone(figures)
	marked := regexp.MustCompile(`(?s)<!--([a-z-]+)-->.*?<!--/-->`)
	for _, page := range []string{"README.md", "docs/project/results.md"} {
		text, err := os.ReadFile(page)
		require.NoError(t, err)
		want := marked.ReplaceAllStringFunc(string(text), func(old string) string {
			name := marked.FindStringSubmatch(old)[1]
			require.Contains(t, figures, name, page)
			delete(unused, name)
			return "<!--" + name + "-->" + figures[name] + "<!--/-->"
		})
		if *update {
			require.NoError(t, os.WriteFile(page, []byte(want), 0o644))
			continue
		}
		require.Equal(t, want, string(text), "%s is out of date: run make docs", page)
	}
	require.Empty(t, unused)
}

// scoreFigures gives counts and intervals, because the samples are too small for a percentage.
func scoreFigures(t *testing.T) map[string]string {
	raft, err := score.Read("docs/score.json")
	require.NoError(t, err)
	commit := raft.Build["revision"]
	require.NotEmpty(t, commit, "the score names no commit: build sunder with -buildvcs=true")

	var servers score.Score
	for _, file := range []string{"docs/score-etcd.json", "docs/score-consul.json"} {
		s, err := score.Read(file)
		require.NoError(t, err)
		require.Equal(t, commit, s.Build["revision"], "%s measures another commit", file)
		servers.Runs = append(servers.Runs, s.Runs...)
	}

	var rows []string
	add := func(system string, s score.Score) (total string) {
		var found, runs int
		for _, group := range []string{"tuned", "held out"} {
			g := s.Totals("swarm", group == "held out") // the default profile
			require.NotZero(t, g.Runs, system)
			found, runs = found+g.Found, runs+g.Runs
			rows = append(rows, fmt.Sprintf("%s | %d %s | %d of %d | %.0f to %.0f %%",
				system, g.Bugs, group, g.Found, g.Runs, 100*g.Low, 100*g.High))
		}
		return fmt.Sprintf("%d of %d", found, runs)
	}
	add("the built-in Raft", raft)
	total := add("etcd and Consul", servers)
	return map[string]string{
		"servers-all":  total,
		"score-commit": commit[:8],
		"scores":       table("system | bugs | runs that found the bug | 95 % interval", rows...),
	}
}

func benchmarkFigures(t *testing.T) map[string]string {
	output, err := os.ReadFile("docs/benchmarks.txt")
	require.NoError(t, err)
	metric := func(benchmark, unit string) string {
		pattern := `(?m)^Benchmark` + regexp.QuoteMeta(benchmark) + `(?:-\d+)?\s.*\s(\S+) ` + unit + `\s`
		m := regexp.MustCompile(pattern).FindSubmatch(output)
		require.NotNil(t, m, "%s of %s", unit, benchmark)
		value, err := strconv.ParseFloat(string(m[1]), 64)
		require.NoError(t, err)
		return twoDigits(value)
	}
	check := func(title, name string) string {
		return fmt.Sprintf("%s | %s s | %s MB", title, metric("Check/tenth/"+name, "cpu-s"), metric("Check/tenth/"+name, "MB"))
	}
	engine := func(title, name string) string {
		return fmt.Sprintf("%s | %s ms | %s ms", title, metric("Check/"+name, "cpu-ms"), metric("Check/"+name, "porcupine-cpu-ms"))
	}
	fleet := func(title, name string) string {
		return fmt.Sprintf("`%s` | %s | %s", title, metric(name, title+"-calls/s"), metric(name, "netns-calls/s"))
	}
	return map[string]string{
		"registers": metric("Check/tenth/many-keys/linear", "cpu-s") + " s",
		"checking": table("history | CPU time | peak memory",
			check("registers with unique values", "many-keys/linear"),
			check("one register with few values and 50 clients", "50-clients/linear"),
			check("list-append transactions", "list-append/cycles"),
			check("etcd's key-value API", "revisions/kv"),
			check("etcd's watches", "revisions/watch"),
			check("Consul's key-value API, without concurrent calls", "trees/tree")),
		"engines": table("each history | sunder | Porcupine",
			engine("10,000 operations of 10 clients, unique values", "unique/c=10/n=1e4"),
			engine("the same with few values", "domain/c=10/n=1e4"),
			engine("1,000 operations of 5 clients, 1 % indeterminate, a stale read", "stale/c=5/n=1e3/doubt=1%")),
		"fleets": table("fleet | calls a second | `netns`, in alternating runs",
			fleet("docker", "Containers"), fleet("ssh", "SSH")),
	}
}

func table(header string, rows ...string) string {
	rule := "---" + strings.Repeat(" | ---", strings.Count(header, "|"))
	return "\n\n| " + strings.Join(append([]string{header, rule}, rows...), " |\n| ") + " |\n\n"
}

// twoDigits rounds to two significant digits. A third would not repeat in another run.
func twoDigits(x float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'e', 1, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

func TestTwoDigits(t *testing.T) {
	for x, want := range map[float64]string{0.7149: "0.71", 16.5001: "17", 1189: "1200", 999: "1000"} {
		require.Equal(t, want, twoDigits(x))
	}
}
