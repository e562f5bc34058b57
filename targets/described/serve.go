package described

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"

	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/described/maelstrom"
	"github.com/sunder-dev/sunder/workloads"
)

// Maelstrom bridges and the clients of the lock and election workloads are child processes of the running program. A
// test binary takes on these roles here, before any test starts, so that tests of a described target need no TestMain.
func init() {
	if !testing.Testing() {
		return
	}
	maelstrom.ServeIfNode()
	if text := os.Getenv(descriptionEnv); text != "" {
		workloads.ServeIfNode(func(string) (target.Target, error) { return decodeTarget(text) })
	}
}

// descriptionEnv is the environment variable that passes an [encodedTarget] to a client process.
const descriptionEnv = "SUNDER_DESCRIPTION"

// An encodedTarget passes a target to a client process. Passing the file is not enough, because a test may change the
// description after reading it.
type encodedTarget struct {
	Description Description
	Dir         string
}

// CompanionEnv returns the environment in which the running test binary serves as a client of the target for the
// workloads lock and election. In other programs it returns nil; they call [workloads.ServeIfNode] themselves.
func (t *Target) CompanionEnv() []string {
	if !testing.Testing() {
		return nil
	}
	d := t.description
	d.Arguments, d.Environment, d.Files = nil, nil, nil // only members need them, and they can be large
	d.Roles, d.Prepare, d.Setup = nil, nil, nil
	text, _ := json.Marshal(encodedTarget{Description: d, Dir: d.dir}) // plain data always marshals
	return []string{descriptionEnv + "=" + string(text)}
}

func decodeTarget(text string) (target.Target, error) {
	var e encodedTarget
	if err := json.Unmarshal([]byte(text), &e); err != nil {
		return nil, fmt.Errorf("%s: %w", descriptionEnv, err)
	}
	e.Description.dir = e.Dir
	return New(e.Description)
}
