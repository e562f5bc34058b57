//go:build linux && environments

package envtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/reports"
)

// actEnv passes the path of act to the isolated test.
const actEnv = "SUNDER_TEST_ACT"

// actSuite takes further flags. With its one client, a cache of reads shows with only one signature, so a ticket covers it.
const actSuite = `findings: findings.yaml
flags: {profile: fixed, nodes: 3, clients: 1, keys: 1, mix: "read=1,write=1", rate: 200, time-limit: 4s%s}
runs:
  - {name: raft, target: raft, workload: register, nemesis: none}
`

// The guide's workflow runs unchanged under nektos/act, with a container engine of its own. gh, setup-go, cache and
// upload-artifact are the stand-ins of testdata/act, and checkout is act's own.
func TestEnvironmentGitHubWorkflow(t *testing.T) {
	clitest.NeedTools(t, "dockerd", "docker", "git", "jq")
	if os.Getenv(clitest.IsolatedEnv) == "" { // the namespaces reach no module proxy
		program := filepath.Join(t.TempDir(), "act")
		clitest.Shell(t, "CGO_ENABLED=0 go -C testdata/act build -gcflags 'all=-l -dwarf=false' -o %s", program)
		staticInstallation(t) // which downloads sunder's modules
		t.Setenv(actEnv, program)
	}
	if !clitest.Isolated(t) {
		return
	}
	r := newActRepository(t)
	buggy := fmt.Sprintf(actSuite, ", bug: read-cache")

	r.write("nightly.yaml", buggy)
	r.night(false, reports.StateNew)
	require.Equal(t, "OPEN", r.issue("state"))

	r.settle("ticket")
	r.night(true, reports.StateAccepted)
	require.Equal(t, "OPEN", r.issue("state"))
	require.Contains(t, r.issue("body"), "sunder repeat reproducer.yaml")

	r.settle("fixed")
	r.write("nightly.yaml", fmt.Sprintf(actSuite, ""))
	r.night(true, reports.StateFixed)
	require.Equal(t, "CLOSED", r.issue("state"))

	r.write("nightly.yaml", buggy)
	r.night(false, reports.StateReturned)
	require.Equal(t, "OPEN", r.issue("state"))
	require.Contains(t, r.issue("comment"), "It has shown again")

	r.write("nightly.yaml", strings.Replace(buggy, "time-limit", "time-limt", 1))
	r.night(false, "")
	page := string(storedBytes(t, r.artifacts, "sunder-runs-memory", reports.IndexFile))
	require.Contains(t, page, "time-limt")
	require.Contains(t, page, "returned", "the memory has outlived the broken night")
}

// An actRepository is a repository with the guide's workflow, and what GitHub keeps for it.
type actRepository struct {
	installation
	dir, issues, standIns string
	nights                int
	artifacts             string // of the last night
}

func newActRepository(t *testing.T) *actRepository {
	standIns, err := filepath.Abs(filepath.Join("testdata", "act"))
	require.NoError(t, err)
	r := &actRepository{dir: t.TempDir(), issues: filepath.Join(t.TempDir(), "issues"), standIns: standIns}
	clitest.Shell(t, `mkdir -p %[2]s/tools/sunder %[2]s/.github/workflows %[3]s
		cd %[1]s
		git ls-files -z --cached --others --exclude-standard | tar -c --null -T - | tar -x -C %[2]s/tools/sunder
		cp docs/examples/nightly/findings.yaml %[2]s
		cp docs/examples/nightly/sunder.yml %[2]s/.github/workflows`, root, r.dir, r.issues)

	const socket = "/run/engine.sock"
	r.installation = installation{t: t}.with(strings.Fields(clitest.Shell(t, `for name in GOCACHE GOMODCACHE; do
		echo $name=$(go env $name); done`))...).with(
		"DOCKER_HOST=unix://"+socket, "GOPROXY=off", "GOTOOLCHAIN=local", "PATH="+standIns+":"+os.Getenv("PATH"),
		"CACHES="+t.TempDir(), "ISSUES="+r.issues,
		"GOFLAGS=-trimpath", // each night builds sunder in another directory
	)
	r.startService("unix", socket, "dockerd", "--host", "unix://"+socket, "--data-root", t.TempDir(),
		"--config-file", writeFile(t, "daemon.json", "{}"), "--storage-driver", "vfs")
	return r
}

func (r *actRepository) write(name, text string) {
	require.NoError(r.t, os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o644))
}

// night runs the workflow on a new runner. Unless state is empty, a finding must be in that state afterwards.
func (r *actRepository) night(succeeds bool, state reports.FindingState) {
	r.t.Helper()
	r.nights++
	r.artifacts = r.t.TempDir()
	home := r.t.TempDir()
	act := r.with("HOME="+home, "GOPATH="+home+"/go", "XDG_CACHE_HOME=", "ARTIFACTS="+r.artifacts).command(
		os.Getenv(actEnv), ".github/workflows/sunder.yml", r.standIns,
		"GITHUB_REPOSITORY=team/store", "GITHUB_REF=refs/heads/main", "SHA_REF=4f2a9c1",
		fmt.Sprint("GITHUB_RUN_ID=", r.nights), fmt.Sprint("GITHUB_RUN_NUMBER=", r.nights))
	act.Dir = r.dir
	output, err := act.CombinedOutput()
	r.t.Logf("night %d:\n%s", r.nights, output)
	require.Equal(r.t, succeeds, err == nil, "night %d: %v", r.nights, err)
	require.Equal(r.t, r.nights == 1, strings.Contains(string(output), "has no earlier nights"))
	if state == "" {
		return
	}

	suite, err := reports.ReadSuite(filepath.Join(r.artifacts, "sunder-runs"))
	require.NoError(r.t, err)
	var states []reports.FindingState
	for _, f := range suite.Findings {
		states = append(states, f.State)
	}
	require.Contains(r.t, states, state)
}

// issue returns a field of the first issue.
func (r *actRepository) issue(field string) string {
	return string(storedBytes(r.t, r.issues, "1", field))
}

// settle makes the entry that the issue offers with a field the only one of the findings.
func (r *actRepository) settle(field string) {
	entry := regexp.MustCompile(`  - \{target.* ` + field + `: .*\}`).FindString(r.issue("body"))
	require.NotEmpty(r.t, entry, r.issue("body"))
	r.write("findings.yaml", "findings:\n"+strings.Replace(entry, "COMMIT", "4f2a9c1", 1)+"\n")
}
