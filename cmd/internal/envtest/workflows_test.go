//go:build integration && linux

package envtest

import (
	"archive/zip"
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

// step is a step of a workflow or of a composite action.
type step struct {
	ID, Name, If, Uses, Run string
	Env                     map[string]string
	With                    map[string]any
}

// workflow is a workflow file, or a composite action, whose steps are in Runs.
type workflow struct {
	Jobs map[string]struct {
		If    string
		Steps []step
	}
	Inputs map[string]struct{ Default string }
	Runs   struct{ Steps []step }
}

func readWorkflow(t *testing.T, name string) (w workflow) {
	require.NoError(t, yaml.Unmarshal(storedBytes(t, root, ".github", name), &w))
	return w
}

// findStep returns the first step whose script or action contains a text.
func findStep(t *testing.T, steps []step, text string) step {
	i := slices.IndexFunc(steps, func(s step) bool { return strings.Contains(s.Run+s.Uses, text) })
	require.GreaterOrEqual(t, i, 0, "no step has %q", text)
	return steps[i]
}

// findUpload returns the step that uploads an artifact.
func findUpload(t *testing.T, steps []step, name string) step {
	i := slices.IndexFunc(steps, func(s step) bool { return strings.Contains(s.Uses, "upload-") && s.With["name"] == name })
	require.GreaterOrEqual(t, i, 0, "no step uploads %q", name)
	return steps[i]
}

// hostedRunner runs steps as GitHub's runners do, in a directory that has .github and bin/sunder. Programs in bin
// replace those of the machine.
type hostedRunner struct {
	t      *testing.T
	dir    string
	values map[string]string // of expressions; steps add their outputs
	env    []string
}

func newHostedRunner(t *testing.T) *hostedRunner {
	r := &hostedRunner{t: t, dir: t.TempDir(), values: map[string]string{}}
	require.NoError(t, os.CopyFS(r.path(".github"), os.DirFS(filepath.Join(root, ".github"))))
	require.NoError(t, os.Mkdir(r.path("bin"), 0o755))
	self, err := os.Executable()
	require.NoError(t, err)
	r.program("sunder", "SUNDER_TEST_MAIN=1 GITHUB_ACTIONS= exec '"+self+`' "$@"`)
	return r
}

func (r *hostedRunner) path(elem ...string) string {
	return filepath.Join(r.dir, filepath.Join(elem...))
}

func (r *hostedRunner) program(name, script string) {
	clitest.WriteProgram(r.t, r.path("bin", name), []byte("#!/bin/sh\n"+script+"\n"))
}

var workflowExpression = regexp.MustCompile(`\$\{\{ (.*?) \}\}`)

// expand replaces each expression with the value of its first operand.
func (r *hostedRunner) expand(text string) string {
	return workflowExpression.ReplaceAllStringFunc(text, func(expression string) string {
		value, ok := r.values[strings.Fields(expression)[1]]
		require.True(r.t, ok, "the test has no value for %s", expression)
		return value
	})
}

func (r *hostedRunner) try(s step) (string, error) {
	outputs := filepath.Join(r.t.TempDir(), "outputs")
	require.NoError(r.t, os.WriteFile(outputs, nil, 0o644))
	cmd := exec.CommandContext(r.t.Context(), "bash", "-eo", "pipefail", "-c", r.expand(s.Run))
	cmd.Dir = r.dir
	cmd.Env = slices.Concat(os.Environ(), r.env, []string{"PATH=" + r.path("bin") + ":" + os.Getenv("PATH"), "GITHUB_OUTPUT=" + outputs})
	for name, value := range s.Env {
		cmd.Env = append(cmd.Env, name+"="+r.expand(value))
	}
	out, err := cmd.CombinedOutput()
	for line := range strings.FieldsSeq(string(storedBytes(r.t, outputs))) {
		name, value, _ := strings.Cut(line, "=")
		r.values["steps."+s.ID+".outputs."+name] = value
	}
	return string(out), err
}

func (r *hostedRunner) run(s step) string {
	r.t.Helper()
	out, err := r.try(s)
	require.NoError(r.t, err, out)
	return out
}

// upload copies what an upload step selects to a directory. Like GitHub's actions, it follows links.
func (r *hostedRunner) upload(s step, to string) {
	patterns := strings.Fields(r.expand(s.With["path"].(string)))
	require.NoError(r.t, os.MkdirAll(r.path(filepath.Dir(to)), 0o755))
	r.run(step{Run: "cp -RL " + patterns[0] + " " + to})
	for _, pattern := range patterns[1:] {
		excluded, ok := strings.CutPrefix(pattern, "!"+patterns[0])
		require.True(r.t, ok, pattern)
		r.run(step{Run: "rm -rf " + to + "/" + excluded})
	}
}

// files returns the paths of the files below a directory, one per line, and their total size.
func (r *hostedRunner) files(dir string) (paths string, size int64) {
	require.NoError(r.t, fs.WalkDir(os.DirFS(r.path(dir)), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			paths, size = paths+path+"\n", size+info.Size()
		}
		return err
	}))
	return paths, size
}

// The steps of the nightly workflow, on a real suite, publish each run once and no node data.
func TestNightlySite(t *testing.T) {
	jobs := readWorkflow(t, "workflows/nightly.yml").Jobs
	r := newHostedRunner(t)
	// No fault begins within the time limit, so no run is valid and each keeps its node data.
	r.values["inputs.suite"] = writeFile(t, "small.yaml", `about: four short runs
flags: {profile: fixed, nodes: 1, time-limit: 300ms, rate: 100}
runs:
  - {workload: register, nemesis: kill=1s/1h, seed: [1, 2, 3, 4]}
`)
	r.values["inputs.seed"] = "09"
	for shard := 1; shard <= 4; shard++ {
		name := fmt.Sprint("shard-", shard)
		r.values["matrix.shard"] = strconv.Itoa(shard)
		out, err := r.try(findStep(t, jobs["run"].Steps, "sunder suite"))
		var exit *exec.ExitError
		require.ErrorAs(t, err, &exit, out)
		require.Equal(t, 2, exit.ExitCode(), out)
		require.Contains(t, out, fmt.Sprint("seed ", 9+shard))
		require.DirExists(t, r.path(name, "latest", "data"))
		r.run(step{Run: "truncate -s 8M " + name + "/latest/data/wal"}) // etcd preallocates 128 MB for each node

		r.upload(findStep(t, jobs["run"].Steps, "upload-artifact"), "shards/"+name)
		uploaded, _ := r.files("shards/" + name)
		require.NotRegexp(t, `data/|latest/`, uploaded)
	}
	r.run(step{Run: "cp -R shards/shard-1 gallery"})

	report := jobs["report"].Steps
	out, err := r.try(findStep(t, report, "sunder merge"))
	require.EqualError(t, err, "exit status 2", out)
	r.program("gh", "exit 1") // unknown runs get no issue
	maps.Copy(r.values, githubValues)
	r.run(findStep(t, report, "suite/issues"))
	r.run(findStep(t, report, "mv memory"))
	r.upload(findStep(t, report, "upload-pages-artifact"), "site")

	paths, size := r.files("site")
	require.Less(t, size, int64(1<<20), paths)
	require.NotContains(t, paths, "data/")
	require.Equal(t, 5, strings.Count(paths, "results.json"), "four runs and the gallery:\n%s", paths)
	require.FileExists(t, r.path("site/gallery/index.html"))
	require.NotContains(t, string(storedBytes(t, r.path("site/index.html"))), `href="gallery/`)

	save := slices.IndexFunc(report, func(s step) bool { return strings.HasPrefix(s.Uses, "actions/cache/save@") })
	require.Equal(t, "night", report[save-1].ID, "no step that can fail comes between")
	require.Contains(t, report[save].If, "always()")
}

var githubValues = map[string]string{
	"github.token": "", "github.server_url": "", "github.repository": "", "github.run_id": "",
	"github.workflow": "sunder", "github.job": "sunder",
}

// firstOfTwoShards returns the directory of a shard that has passed.
func firstOfTwoShards(t *testing.T) string {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "run"), 0o755))
	require.NoError(t, index.WriteSuite(dir, reports.Suite{
		Name: "night", Part: 1, Parts: 2, Started: time.Now(),
		Outcomes: []reports.Outcome{{Name: "only", Status: reports.Passed, Dir: "run"}},
	}))
	return dir
}

// download-artifact unpacks a single shard without a directory of its own, and makes no directory if there is none.
func TestNightlyMissingShards(t *testing.T) {
	merge := findStep(t, readWorkflow(t, "workflows/nightly.yml").Jobs["report"].Steps, "sunder merge")
	for want, shard := range map[string]string{"part 2 of night": firstOfTwoShards(t), "left nothing": ""} {
		r := newHostedRunner(t)
		if shard != "" {
			require.NoError(t, os.CopyFS(r.path("shards"), os.DirFS(shard)))
		}
		out, err := r.try(merge)
		require.EqualError(t, err, "exit status 255", out)
		require.Contains(t, out, want)
		require.Contains(t, string(storedBytes(t, r.path("memory/index.html"))), want)
	}
}

// The guide's workflow gives a suite and a search their own memories, which are saved whatever the result.
func TestActionKeepsTheMemory(t *testing.T) {
	action := readWorkflow(t, "actions/suite/action.yml")
	r := newHostedRunner(t)
	r.program("sunder", `echo "$@"; exit 1`)
	r.program("go", "pwd")
	r.env = []string{"HOME=" + r.dir, "RUNNER_TEMP=" + r.dir}
	r.values = map[string]string{"github.run_number": "7", "strategy.job-index": "0", "strategy.job-total": "1"}
	maps.Copy(r.values, githubValues)
	for name, input := range action.Inputs {
		r.values["inputs."+name] = input.Default
	}
	guide := readWorkflow(t, "../docs/examples/nightly/sunder.yml").Jobs["sunder"].Steps
	for name, value := range findStep(t, guide, "actions/suite").With {
		require.Contains(t, action.Inputs, name)
		r.values["inputs."+name] = r.expand(fmt.Sprint(value))
	}

	steps := action.Runs.Steps
	run := slices.IndexFunc(steps, func(s step) bool { return s.ID == "suite" })
	require.Contains(t, steps[run+1].Run, `sunder" report`)
	require.Contains(t, steps[run+1].If, "always()")
	save := steps[run+2]
	require.Contains(t, save.Uses, "cache/save")
	require.Contains(t, save.If, "always()")

	night := func() (memory string) {
		r.run(findStep(t, steps, "names must be unique"))
		r.run(findStep(t, steps, "sunder-memory"))
		out, err := r.try(steps[run])
		require.EqualError(t, err, "exit status 1")
		memory = r.expand(save.With["path"].(string))
		require.Contains(t, out, "--fleet docker --time-budget 60m --memory-limit 10 --seed 700 --memory "+memory+"\n")
		return memory
	}
	ofSuite := night()
	require.Equal(t, ofSuite, night())
	maps.Copy(r.values, map[string]string{"inputs.suite": "", "inputs.search": "etcd"})
	require.NotEqual(t, ofSuite, night())
}

// After a miss of the cache, the memory comes from the right artifact, or else nothing is saved over it. A night that
// begins without one says so.
func TestALostCacheErasesNoMemory(t *testing.T) {
	clitest.NeedTools(t, "jq", "unzip")
	artifact := func(id, day, from int, branch string, expired bool) string {
		return fmt.Sprintf(`{"artifacts": [{"id": %d, "created_at": "2027-01-0%dT03:00:00Z", "expired": %t,
			"workflow_run": {"repository_id": 1, "head_repository_id": %d, "head_branch": %q}}]}`,
			id, day, expired, from, branch)
	}
	const none, own, fork = `{"artifacts": []}`, 1, 2
	foreign := artifact(7, 5, fork, "main", false) + artifact(8, 5, own, "topic", false)
	pages := foreign + artifact(1, 1, own, "main", false) + artifact(2, 2, own, "main", false)
	expired := artifact(1, 1, own, "main", true)
	cache := func(day int) string { return fmt.Sprintf(`{"created_at": "2027-01-0%dT03:00:00.000Z"}`, day) }

	for name, job := range map[string][]step{
		"${{ steps.suite.outputs.name }}-memory": readWorkflow(t, "actions/suite/action.yml").Runs.Steps,
		"memory":                                 readWorkflow(t, "workflows/nightly.yml").Jobs["report"].Steps,
	} {
		upload := findUpload(t, job, name)
		require.Contains(t, upload.If, "!steps.recall.outputs.lost")
		require.Contains(t, findStep(t, job, "cache/save").If, "!steps.recall.outputs.lost")
		require.Contains(t, findStep(t, job, "left as it is").If, "steps.recall.outputs.lost == 'true'")
		require.Equal(t, "always() && steps.recall.outputs.expired == 'true'", findStep(t, job, "had expired").If)
		require.NotContains(t, upload.If+findStep(t, job, "cache/save").If, "expired", "the new memory is kept")
		days := fmt.Sprint(upload.With["retention-days"])
		if strings.Contains(days, "inputs.memory-retention-days") {
			days = readWorkflow(t, "actions/suite/action.yml").Inputs["memory-retention-days"].Default
		}
		require.Equal(t, "30", days, "the cache lasts seven")

		for _, tt := range []struct {
			name, run, artifacts, caches string
			want                         string // the ID of the artifact in the memory
			output, says                 string
		}{
			{"the first run asks nothing", "1", "", "", "", "", ""},
			{"the first night of an old workflow", "9", none, "", "", "", "an empty memory"},
			{"a failed download", "9", pages, cache(2), "2", "", "comes from the artifact"},
			{"an evicted cache", "9", pages, "", "2", "", "comes from the artifact"},
			{"only foreign artifacts", "9", foreign + artifact(9, 5, fork, "main", true), "", "", "", "empty memory"},
			{"an expired artifact and a cache", "9", expired, cache(1), "", "lost", "is in the cache"},
			{"only an expired artifact", "9", expired, "", "", "expired", "2027-01-01T03:00:00 is lost"},
			{"the night after that", "9", expired + artifact(2, 2, own, "main", false), "", "2", "", "comes from"},
			{"the latest expired first", "9", pages + artifact(3, 3, own, "main", true), "", "2", "expired", "is lost"},
			{"an artifact behind the cache", "9", pages, cache(3), "2", "lost", "is in the cache"},
			{"both downloads fail", "9", pages + artifact(3, 3, own, "main", false), "", "", "lost", "neither"},
			{"a damaged artifact", "9", artifact(4, 4, own, "main", false), "", "", "lost", "neither"},
			{"no permission", "9", "", "", "", "lost", "actions: read"},
		} {
			t.Run(tt.name, func(t *testing.T) {
				r := newHostedRunner(t)
				r.values = map[string]string{
					"github.token": "", "steps.memory.outputs.dir": "memory", "steps.memory.outputs.key": "memory-",
					"steps.output.outputs.name": "night",
				}
				r.env = []string{
					"GITHUB_ACTION_PATH=.github/actions/suite", "GITHUB_REPOSITORY=o/r", "GITHUB_REF=refs/heads/main",
					"GITHUB_REF_NAME=main", "GITHUB_HEAD_REF=", "GITHUB_RUN_NUMBER=" + tt.run, "GITHUB_RUN_ATTEMPT=1",
					"ARTIFACTS=" + tt.artifacts, "CACHES=" + tt.caches, "GITHUB_STEP_SUMMARY=summary",
				}
				r.program("gh", `case $* in
*"GET --paginate repos/o/r/actions/artifacts "*name=*memory) [ -n "$ARTIFACTS" ] && echo "$ARTIFACTS" ;;
*"actions/caches "*"key=memory- -f ref=refs/heads/main") echo "{\"actions_caches\": [$CACHES]}" ;;
*/zip) cat "$(basename "${2%/zip}").zip" ;;
*) exit 1 ;;
esac`)
				for _, id := range []string{"1", "2", "7", "8"} {
					writeZip(t, r.path(id+".zip"), "memory.json", id)
				}
				r.run(step{Run: "echo damaged >4.zip; mkdir memory; touch memory/partial summary"})

				out := r.run(findStep(t, job, "/recall"))
				for _, output := range []string{"lost", "expired"} {
					require.Equal(t, tt.output == output, r.values["steps.recall.outputs."+output] == "true", out)
				}
				require.Equal(t, tt.output != "", strings.Contains(out, "::error::"), out)
				require.Equal(t, tt.says == "", out == "", out)
				require.Contains(t, out, tt.says)
				require.Contains(t, string(storedBytes(t, r.path("summary"))), tt.says)
				require.NoFileExists(t, r.path("memory/partial"))
				got, _ := os.ReadFile(r.path("memory/memory.json")) // there may be none
				require.Equal(t, tt.want, string(got))
			})
		}
	}
}

func writeZip(t *testing.T, path, name, content string) {
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	require.NoError(t, archive.AddFS(fstest.MapFS{name: {Data: []byte(content), Mode: 0o644}}))
	require.NoError(t, archive.Close())
	require.NoError(t, os.WriteFile(path, b.Bytes(), 0o644))
}

// The job dies while only the history has the violation. The next runner gets nothing but the memory.
func TestACancelledJobKeepsItsLastRun(t *testing.T) {
	clitest.NeedTools(t, "jq")
	complete := findStep(t, readWorkflow(t, "actions/suite/action.yml").Runs.Steps, `sunder" report`)
	for _, outcome := range []string{"cancelled", "failure"} {
		t.Run(outcome, func(t *testing.T) {
			r := newHostedRunner(t)
			r.program("go", "pwd")
			r.env = []string{"GITHUB_STEP_SUMMARY=" + r.path("summary")}
			r.values = map[string]string{
				"steps.suite.outputs.name": "night", "steps.suite.outcome": outcome, "steps.memory.outputs.dir": "memory",
				"inputs.flags": "--seed 1\n--memory-limit=80",
			}
			require.Empty(t, r.run(complete), "the job could not start")

			file := writeFile(t, "mine.yaml", `
flags: {time-limit: 10m, rate: 300, nodes: 1, profile: fixed, bug: cas-unchecked}
runs: [{fleet: local, workload: register, nemesis: none, expect: "invalid:log"}]`)
			clitest.KillWhen(t, func() bool {
				text, _ := os.ReadFile(r.path("night", "latest", history.File)) // it appears with the run
				return bytes.Contains(text, []byte(`"f":"finding"`))
			}, "suite", file, "-o", r.path("night"), "--memory", r.path("memory"))
			require.NotContains(t, string(storedBytes(t, r.path("memory/memory.json"))), "linear/")

			require.NotContains(t, r.run(complete), "warning")
			for _, name := range []string{"memory/memory.json", "memory/index.html", "night/suite.json", "summary"} {
				require.Contains(t, string(storedBytes(t, r.path(name))), "linear/", name)
			}
			evidence, _ := r.files("memory/findings")
			require.Contains(t, evidence, reports.HTMLFile)

			for _, args := range [][]string{
				{r.path("night"), "--memory", r.path("nowhere")},
				{r.path("night"), "--memory-limit", "1"},
				{r.path("night/latest"), "--memory", r.path("memory")},
			} {
				requireExit(t, child.Usage, append([]string{"report"}, args...)...)
			}
		})
	}
}

func TestNightlySeed(t *testing.T) {
	score := findStep(t, readWorkflow(t, "workflows/nightly.yml").Jobs["score"].Steps, "sunder score")
	for seed, want := range map[string]string{"7": "--seed 1014 ", "09": "--seed 1018 ", "x[$(touch ran)]": "", "-1": ""} {
		r := newHostedRunner(t)
		r.program("sunder", `echo "$@"`)
		r.values = map[string]string{"inputs.seed": seed, "matrix.shard": "1"}
		out, err := r.try(score)
		require.Equal(t, want == "", err != nil, out)
		require.Contains(t, out, cmp.Or(want, "the seed must be a number"))
		require.NoFileExists(t, r.path("ran"))
	}
}

// download-artifact unpacks a single artifact without a directory of its own.
func TestNightlyScoreParts(t *testing.T) {
	join := findStep(t, readWorkflow(t, "workflows/nightly.yml").Jobs["scored"].Steps, "sunder score")
	for _, dir := range []string{"scores", "scores/score-1"} {
		r := newHostedRunner(t)
		require.NoError(t, os.CopyFS(r.path(dir), os.DirFS(root+"/cmd/internal/stored/testdata/8b19a79/scores")))
		require.NoError(t, os.WriteFile(r.path(dir, "score.html"), nil, 0o644))
		require.Regexp(t, `stale-read +found in  1 of 1`, r.run(join))
	}
}

// Every job uses the newest patch of Go and pinned actions. It allows namespaces before it runs anything, and a suite
// uploads no node data.
func TestWorkflowRules(t *testing.T) {
	minor := regexp.MustCompile(`(?m)^go (1\.\d+)`).FindSubmatch(storedBytes(t, root, "go.mod"))[1]
	files, err := fs.Glob(os.DirFS(filepath.Join(root, ".github")), "workflows/*.yml")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, action := range []string{"setup", "suite"} {
		steps := readWorkflow(t, "actions/"+action+"/action.yml").Runs.Steps
		require.Equal(t, string(minor)+".x", findStep(t, steps, "setup-go").With["go-version"], "go.mod would pin the first patch")
		findStep(t, steps, "apparmor_restrict_unprivileged_userns=0")
		for _, s := range steps {
			requireSafeStep(t, s)
		}
	}
	for _, file := range files {
		for name, job := range readWorkflow(t, file).Jobs {
			t.Run(filepath.Base(file)+"/"+name, func(t *testing.T) {
				for i, s := range job.Steps {
					requireSafeStep(t, s)
					if s.Run != "" {
						findStep(t, job.Steps[:i], "./.github/actions/setup")
					}
					if strings.Contains(s.Uses, "deploy-pages") {
						require.Contains(t, job.If, "vars.PUBLISH_PAGES", "a new repository has no Pages")
					}
					if strings.Contains(s.Run, "sunder suite") {
						require.Regexp(t, `!.*/\*/data\n!.*/latest`, findStep(t, job.Steps[i:], "upload-artifact").With["path"])
					}
				}
			})
		}
	}
}

func requireSafeStep(t *testing.T, s step) {
	require.Regexp(t, `^$|^\./|^[a-z/-]+@[0-9a-f]{40}$`, s.Uses, "actions are pinned")
	require.NotContains(t, s.Run, "${{ inputs.", "an input must not become part of a script")
}

// The action for other repositories runs the suite that docs/etcd-consul/nightly.md shows.
func TestSuiteAction(t *testing.T) {
	action := readWorkflow(t, "actions/suite/action.yml")
	suite := regexp.MustCompile("(?s)```yaml\n(about: .*?)```").FindSubmatch(storedBytes(t, root, "docs/etcd-consul/nightly.md"))
	require.NotNil(t, suite)
	withFindings := strings.Replace(string(suite[1]), "fleet:", "findings: findings.yaml\nfleet:", 1) // a later step
	require.Equal(t, withFindings, string(storedBytes(t, root, "docs/examples/nightly/nightly.yaml")))
	r := newHostedRunner(t)
	require.NoError(t, os.Rename(r.path("bin/sunder"), r.path("bin/real")))
	r.program("sunder", `mkdir "$4"; exec real "$@" --list`)
	r.program("go", `if [ "$1" = env ]; then pwd; else echo go "$@"; fi`)
	r.program("sudo", `echo sudo "$@"`)
	r.program("sysctl", "echo 1")
	r.env = []string{"HOME=" + r.dir, "GITHUB_ACTION_PATH=/pinned/.github/actions/suite", "RUNNER_OS=Linux", "RUNNER_ARCH=X64"}
	for name, input := range action.Inputs {
		r.values["inputs."+name] = input.Default
	}
	use := func(values map[string]string) (out, artifact, key string) {
		maps.Copy(r.values, values)
		for _, s := range action.Runs.Steps {
			requireSafeStep(t, s)
			optional := strings.Contains(s.If, "== 'true'")
			if s.Run != "" && !optional {
				out += r.run(s)
			}
		}
		artifact = r.expand(findUpload(t, action.Runs.Steps, "${{ steps.suite.outputs.name }}").With["name"].(string))
		require.DirExists(t, r.path(artifact))
		return out, artifact, r.values["steps.built.outputs.key"]
	}
	build := func(server string) {
		r.run(step{Run: "mkdir -p ~/.cache/sunder/programs/" + server + " && touch $_/program"})
	}

	out, artifact, key := use(map[string]string{
		"inputs.suite": writeFile(t, "nightly.yaml", string(suite[1])), "inputs.flags": "--seed 2",
		"strategy.job-index": "0", "strategy.job-total": "1", "steps.memory.outputs.dir": "",
		"steps.suite.outcome": "success",
	})
	require.Equal(t, 12, strings.Count(out, "seed "), out)
	require.Contains(t, out, "go -C /pinned/.github/actions/suite/../../.. install ./cmd/sunder\n")
	require.Contains(t, out, "sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0\n")
	require.Equal(t, "sunder-runs", artifact)
	require.Empty(t, key, "there is nothing to save")

	build("etcd")
	out, artifact, key = use(map[string]string{"inputs.version": "v1.2.3"})
	require.Contains(t, out, "go install github.com/sunder-dev/sunder/cmd/sunder@v1.2.3\n")
	require.Equal(t, "sunder-runs-2", artifact)
	require.True(t, strings.HasPrefix(key, "sunder-programs-Linux-X64-"), key)

	build("consul")
	_, artifact, newKey := use(map[string]string{"strategy.job-index": "2", "strategy.job-total": "4"})
	require.Equal(t, "sunder-runs-job2", artifact)
	require.NotEqual(t, key, newKey, "a cache entry is never saved twice")
}

// A search that fails leaves its ledger for the cache, too, and the next one continues from it.
func TestSearchAction(t *testing.T) {
	steps := readWorkflow(t, "actions/suite/action.yml").Runs.Steps
	search := findStep(t, steps, `exec "$sunder" search`)
	r := newHostedRunner(t)
	require.NoError(t, os.Remove(r.path("bin/sunder")))
	r.program("sunder", `mkdir "$5"; echo "$@" | tee "$5/ledger.json"; exit 1`)
	r.program("go", "pwd")
	r.env = []string{"HOME=" + r.dir}
	r.values = map[string]string{
		"inputs.suite": "", "inputs.search": "etcd", "inputs.flags": "--time-budget 1h", "inputs.name": "night",
		"strategy.job-index": "0", "strategy.job-total": "1", "steps.memory.outputs.dir": "",
	}
	cached := r.path(".cache", "sunder", "ledger.json")
	for _, want := range []string{"night --time-budget 1h", "night-2 --time-budget 1h --ledger " + cached} {
		r.run(findStep(t, steps, "names must be unique"))
		out, err := r.try(search)
		require.EqualError(t, err, "exit status 1")
		r.run(findStep(t, steps, `cp "$LEDGER"`))
		require.Equal(t, "search --target etcd -o "+want+"\n", out)
		require.Equal(t, out, string(storedBytes(t, cached)))
	}
	r.values["inputs.suite"] = "smoke"
	out, err := r.try(search)
	require.Error(t, err)
	require.Contains(t, out, "give either suite or search")
}

// The nightly job runs each fuzz test once, and each of its shards ends well within the job's time limit.
func TestNightlyFuzzing(t *testing.T) {
	var nightly struct {
		Jobs struct {
			Fuzz struct {
				Minutes  int `yaml:"timeout-minutes"`
				Strategy struct{ Matrix struct{ Shard []int } }
				Steps    []step
			}
		}
	}
	require.NoError(t, yaml.Unmarshal(storedBytes(t, root, ".github", "workflows", "nightly.yml"), &nightly))
	job := nightly.Jobs.Fuzz
	targets := func(shard string) []string {
		cmd := exec.CommandContext(t.Context(), filepath.Join(root, ".ci", "fuzz"), "10m", shard)
		cmd.Env = append(os.Environ(), "GO=true")
		out, err := cmd.Output()
		require.NoError(t, err)
		return slices.Collect(strings.Lines(string(out)))
	}
	shards := len(job.Strategy.Matrix.Shard)
	findStep(t, job.Steps, fmt.Sprintf("make fuzz SHARD='${{ matrix.shard }}/%d'", shards))
	var all []string
	for _, shard := range job.Strategy.Matrix.Shard {
		share := targets(fmt.Sprintf("%d/%d", shard, shards))
		const minutesWithBuild = 13
		require.LessOrEqual(t, len(share)*minutesWithBuild, job.Minutes, "add a shard")
		all = append(all, share...)
	}
	require.ElementsMatch(t, targets("1/1"), all)
	require.Contains(t, all, "== ./cmd/cli FuzzDetect\n")
}
