package fieldref

import (
	"flag"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "rewrite the pages")

const root = "../../.."

// packages are the directories that declare the types of the formats.
var packages = []string{
	"checkers/checking", "checkers/liveness", "checkers/serial", "cmd/internal/attach", "cmd/internal/checkflags",
	"cmd/internal/cmdline", "cmd/internal/hostsfile", "cmd/internal/reproducer", "cmd/internal/suite",
	"harness/fault", "harness/history", "harness/node", "reports/internal/goals", "reports", "reports/score",
	"reports/story", "targets/described", "nemesis", "nemesis/internal/trap", "harness/capability",
}

var pages = []page{
	{"target-file.md", `# Fields of a target file

[Target files](../your-system/target-files.md) explains these fields with examples. A duration has a unit, as in 500ms
or 2m. A boolean is false by default, unless its description says otherwise. A file may state its
[version](files.md#versions).`, []section{
		{"## Top level", "described.Description", fields},
		{"## Build", "described.Build", fields},
		{"## Request", "described.Request", fields},
		{"## Status", "described.Status", fields},
		{"## Preparation", "described.Preparation", fields},
		{"## Setup step", "described.Step", fields},
		{"## Role", "described.Role", fields},
		{"## Dump", "described.Dump", fields},
		{"## Raft", "described.Raft", fields},
		{"## Driver", "described.Driver", fields},
		{"### Driver call", "described.driverCall", fields},
		{"### Driver reply", "described.driverReply", fields},
		{"## Node variables", "described.Member", variables},
		{"### Peer", "described.Peer", variables},
		{"## Request variables", "described.Call", variables},
		{"## Driver variables", "described.Door", variables},
	}},
	{"input-files.md", `# Fields of input files

These files are YAML, and an unknown field is an error. A duration has a unit, as in 500ms or 2m. A boolean is false by
default. Each file may state its [version](files.md#versions). [Target files](target-file.md) have a page of their
own.`, []section{
		{"## sunder.yaml", "cmdline.defaultFlags", nil},
		{"## Suite", "suite.file", fields},
		{"### Suite entry", "suite.entry", fields},
		{"## Schedule", "fault.Schedule", fields},
		{"### Scheduled fault", "fault.Scheduled", fields},
		{"### Fault", "fault.Fault", fields},
		{"### Action", "fault.Action", fields},
		{"### Link", "history.Link", fields},
		{"### Actions and their settings", "", actions},
		{"## Reproducer", "reproducer.Reproducer", fields},
		{"## Accept file", "checkflags.acceptFile", fields},
		{"## Hosts file", "hostsfile.file", fields},
		{"## Attach file", "attach.File", fields},
		{"### Fault commands", "attach.faultCommands", fields},
	}},
	{"output-files.md", `# Fields of output files

[Files](files.md) says where sunder writes these files. A moment in nanoseconds counts from the start of the run, and a
timestamp is in the format of RFC 3339. A field that is empty, zero or false may be absent. A run's schedule.json is a
[schedule](input-files.md#schedule).

Your programs can rely on the fields on this page. Other fields and files are for sunder itself, and may
change.`, []section{
		{"## results.json", "reports.Results", fields},
		{"### Summary", "reports.Summary", fieldsExcept(`missed unrelated any_workload any_size episodes had blind formerly
			unproved complete subjects api_coverage`)},
		{"### Result", "checking.Result", onlyFields(`checker workload verdict why reason findings took_ns tolerated
			unchecked`)},
		{"### Finding", "checking.Finding", fieldsExcept("formerly precondition")},
		{"### Known bug", "history.KnownBug", onlyFields("id ref about signatures fixed_in tolerated")},
		{"### Story", "story.Story", fields},
		{"### Failover", "liveness.Failover", fields},
		{"### Failover sample", "liveness.FailoverSample", fields},
		{"### Availability", "liveness.Availability", fields},
		{"### Member availability", "liveness.MemberAvailability", fields},
		{"### Outage", "liveness.Outage", fields},
		{"### Distribution", "liveness.Distribution", fields},
		{"## test.json", "history.Test", onlyFields(`version started target nodes server_version race_detector clients
			checkers command settings warnings unchecked options build`)},
		{"## suite.json", "reports.Suite", fieldsExcept("tested other_dirs")},
		{"## score.json", "score.Score", fieldsExcept("former tested missing")},
		{"## Compared figure", "reports.Figure", fields},
		{"## Compared test case", "reports.Comparison", fields},
		{"## History event", "history.Event", eventFields},
		{"### Fault event", "history.FaultEvent", fields},
		{"### Impact", "history.Impact", fields},
	}},
}

func TestPagesAreCurrent(t *testing.T) {
	g, err := load(os.DirFS(root), packages, pages)
	require.NoError(t, err)
	for _, p := range pages {
		path, text := filepath.Join(root, "docs", "reference", p.file), g.render(p)
		if *update {
			require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
		}
		stored, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.Equal(t, text, string(stored), "%s is stale; run %s", p.file, updateCommand)
	}
	for _, problem := range g.problems {
		t.Error(problem)
	}
}

func TestTranslationAndProblems(t *testing.T) {
	const source = `package p
// A File is the input of --in.
type File struct {
	// MaxSize is "1|2", or nil without From. In Go, see [Read].
	MaxSize *int "yaml:\"max_size\""
	// From and To are the ends.
	From  string "yaml:\"from\""
	To    string "yaml:\"to\""
	Bare  bool   "yaml:\"bare\""
	Parts []part "yaml:\"parts\"" // see [Read]
}
type part struct {
	Next *File "yaml:\"next\"" // another [File]
}`
	p := page{"p.md", "# P", []section{{"## File", "p.File", fields}}}
	g, err := load(fstest.MapFS{"p/p.go": {Data: []byte(source)}}, []string{"p"}, []page{p})
	require.NoError(t, err)
	text := g.render(p)
	assert.Contains(t, text, "The input of `--in`.")
	assert.Contains(t, text, "| `max_size` | integer | `1\\|2`, or absent without `from`. |")
	assert.Contains(t, text, "| `from`, `to` | string | `from` and `to` are the ends. |")
	assert.Contains(t, text, "| `parts[].next` | [file](#file) | Another [file](#file). |")
	assert.ElementsMatch(t, []string{"p: Bare has no description", "p: [Read] has no section"}, g.problems)
}
