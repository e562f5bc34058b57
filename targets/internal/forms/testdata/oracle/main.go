// Oracle prints, for each directory among its arguments, a line of JSON with how compose-go starts the service etcd.
// It is a module of its own, so that sunder does not depend on compose-go.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"slices"

	"github.com/compose-spec/compose-go/v2/cli"
)

type start struct {
	Args    []string
	Env     map[string]*string
	Refusal string
}

func load(dir string) (start, error) {
	options, err := cli.NewProjectOptions(nil, cli.WithName("test"), cli.WithWorkingDirectory(dir), cli.WithEnvFiles(),
		cli.WithDotEnv, cli.WithDefaultConfigPath)
	if err != nil {
		return start{}, err
	}
	project, err := options.LoadProject(context.Background())
	if err != nil {
		return start{}, err
	}
	service := project.Services["etcd"]
	return start{Args: slices.Concat(service.Entrypoint, service.Command), Env: service.Environment}, nil
}

func main() {
	for _, dir := range os.Args[1:] {
		s, err := load(dir)
		if err != nil {
			s.Refusal = err.Error()
		}
		if err := json.NewEncoder(os.Stdout).Encode(s); err != nil {
			log.Fatal(err)
		}
	}
}
