package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

// manifest has the fields of the example Jobs that depend on sunder.
type manifest struct {
	Spec struct {
		Completions      int
		PodFailurePolicy struct {
			Rules []struct {
				Action      string
				OnExitCodes struct{ Values []int } `yaml:"onExitCodes"`
			}
		} `yaml:"podFailurePolicy"`
		Template struct {
			Spec struct {
				Containers []struct{ Args []string }
			}
		}
	}
}

func readManifest(t *testing.T, name string) (m manifest) {
	require.NoError(t, yaml.Unmarshal(storedBytes(t, root, "docs", "examples", "kubernetes", name+".yaml"), &m))
	return m
}

// podArgs returns the arguments of a pod as the kubelet expands them, with its volumes in dir.
func (m manifest) podArgs(dir, pod string, index int) (args []string) {
	expand := strings.NewReplacer("$(JOB_COMPLETION_INDEX)", fmt.Sprint(index), "$(POD_NAME)", pod,
		"/results/", dir+"/results/")
	for _, arg := range m.Spec.Template.Spec.Containers[0].Args {
		args = append(args, expand.Replace(arg))
	}
	return args
}

// The score's Job covers all shards, does not retry a result, and writes where its merge Job reads. A time budget that
// allows no run keeps the test short, and the merge must then not pass.
func TestKubernetesScoreJobs(t *testing.T) {
	dir, job, merge := t.TempDir(), readManifest(t, "score"), readManifest(t, "score-merge")
	rules := job.Spec.PodFailurePolicy.Rules
	require.Equal(t, "FailIndex", rules[len(rules)-1].Action)
	require.Equal(t, []int{child.Invalid, child.Unknown, child.Usage, child.Error}, rules[len(rules)-1].OnExitCodes.Values)

	n := job.Spec.Completions
	require.Contains(t, job.podArgs(dir, "pod", 0), fmt.Sprintf("--shard=0+1/%d", n))
	for pod := range n + 1 { // the last pod retries the first
		requireExit(t, child.Valid, append(job.podArgs(dir, fmt.Sprint("pod-", pod), pod%n), "--time-budget=1ns")...)
	}
	code, stdout, stderr := typed(t, merge.podArgs(dir, "merge", 0)...)
	require.Equal(t, child.Invalid, code, "%s%s", stdout, stderr)
	require.Contains(t, stdout+stderr, "runs are in no attempt")
}

// The CronJob's script runs with a stand-in for sunder, whose merge finds a violation in the nights that are named so.
func TestKubernetesNightScript(t *testing.T) {
	results, bin := t.TempDir(), t.TempDir()
	clitest.WriteProgram(t, filepath.Join(bin, "sunder"), []byte(`#!/bin/sh
echo "$1"
case "$1 $2" in suite*) exit 2 ;; merge*/violated*) exit 1 ;; merge*/refused*) exit 254 ;; esac`))
	shard := func(job string, index int) (code int, calls []string) {
		cmd := exec.CommandContext(t.Context(), "sh", filepath.Join(root, "docs", "examples", "kubernetes", "night.sh"), "suite")
		cmd.Env = []string{
			"PATH=" + bin + ":" + os.Getenv("PATH"), "RESULTS=" + results, "SHARDS=2", "JOB_NAME=" + job, "JOB_UID=0a-1",
			fmt.Sprint("JOB_COMPLETION_INDEX=", index), "POD_NAME=pod",
		}
		output, _ := cmd.Output()
		return cmd.ProcessState.ExitCode(), strings.Fields(string(output))
	}
	requireShard := func(job string, index, wantCode int, wantCalls ...string) {
		t.Helper()
		code, calls := shard(job, index)
		require.Equal(t, wantCode, code, calls)
		require.Equal(t, strings.Join(wantCalls, " "), strings.Join(calls, " "))
	}
	age := func(path string, by time.Duration) {
		require.NoError(t, os.Chtimes(filepath.Join(results, "nights", path), time.Time{}, time.Now().Add(-by)))
	}

	requireShard("violated", 0, child.Valid, "suite") // only the merge has a verdict, and this night never gets there
	requireShard("second", 0, child.Valid, "suite")
	requireShard("second", 0, child.Valid) // a retry repeats no shard that has ended
	requireShard("second", 1, child.Valid, "suite", "merge")

	age("violated-0a", 24*time.Hour)
	age("second-0a", 8*24*time.Hour)
	age("second-0a/merged", 8*24*time.Hour)
	requireShard("third", 0, child.Valid, "suite")
	requireShard("third", 1, child.Invalid, "suite", "merge", "merge")
	requireShard("third", 1, child.Invalid, "merge")
	require.NoDirExists(t, filepath.Join(results, "nights", "second-0a"))
	require.DirExists(t, filepath.Join(results, "nights", "violated-0a"))

	requireShard("fourth", 0, child.Valid, "suite")
	requireShard("fourth", 1, child.Valid, "suite", "merge")

	// The first shard never ends, and the last one stops waiting for it.
	require.NoError(t, os.MkdirAll(filepath.Join(results, "nights", "lonely-0a", "began"), 0o755))
	age("lonely-0a/began", 11*time.Hour+5*time.Minute)
	requireShard("lonely", 1, child.Valid, "suite", "merge")

	requireShard("refused", 0, child.Valid, "suite")
	age("refused-0a", 30*24*time.Hour)
	for _, job := range []string{"fifth", "sixth"} {
		requireShard(job, 0, child.Valid, "suite")
		requireShard(job, 1, child.Usage, "suite", "merge")
	}
}

func TestKubernetesScoreJobsPlanTheSameRuns(t *testing.T) {
	plan := func(name string) []string {
		return slices.DeleteFunc(readManifest(t, name).podArgs("", "", 0), func(arg string) bool {
			flag, _, _ := strings.Cut(arg, "=")
			return slices.Contains([]string{"--shard", "--out", "--attempts"}, flag)
		})
	}
	require.Equal(t, plan("score"), plan("score-merge"))
}
