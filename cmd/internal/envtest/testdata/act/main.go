// Command act runs a scheduled workflow on this machine with the runner of nektos/act.
// Usage: act WORKFLOW ACTIONS [NAME=VALUE...]
//
// act's own command dials a public address to learn the local one, whatever its flags, and checks for updates. This one
// does neither. It fetches no action either: ACTIONS/OWNER/REPOSITORY stands in for every version of one.
package main

import (
	"context"
	"log"
	"os"
	"path/filepath"
	"strings"

	"github.com/nektos/act/pkg/model"
	"github.com/nektos/act/pkg/runner"
)

// localActions takes every action from a directory.
type localActions struct {
	runner.LocalRepositoryCache
	dir string
}

func (l *localActions) Fetch(_ context.Context, name, _, ref, _ string) (string, error) {
	l.CacheDirCache[name+"@"+ref] = filepath.Join(l.dir, name)
	return ref, nil
}

func main() {
	if err := run(os.Args[1], os.Args[2], os.Args[3:]); err != nil {
		log.Fatal(err)
	}
}

func run(workflow, actions string, variables []string) error {
	planner, err := model.NewWorkflowPlanner(workflow, true, true)
	if err != nil {
		return err
	}
	plan, err := planner.PlanEvent("schedule")
	if err != nil {
		return err
	}
	repository, err := os.Getwd()
	if err != nil {
		return err
	}

	env := map[string]string{}
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	r, err := runner.New(&runner.Config{
		EventName:      "schedule",
		Workdir:        repository,
		Env:            env,
		Token:          "stand-in",
		GitHubInstance: "github.com",
		RemoteName:     "origin",
		Platforms:      map[string]string{"ubuntu-24.04": "-self-hosted"},
		LogOutput:      true,
		ActionCache:    &localActions{runner.LocalRepositoryCache{CacheDirCache: map[string]string{}}, actions},
	})
	if err != nil {
		return err
	}
	return r.NewPlanExecutor(plan)(context.Background())
}
