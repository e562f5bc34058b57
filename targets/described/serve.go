package described

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/targets/described/maelstrom"
	"github.com/sunder-dev/sunder/workloads"
)

// Bridges for Maelstrom and the clients of the workloads lock and election are processes of the running program. A
// test binary becomes one here, before any test starts, so that a test of a described target needs no TestMain.
func init() {
	if !testing.Testing() {
		return
	}
	maelstrom.ServeIfNode()
	if text := os.Getenv(descriptionEnv); text != "" {
		workloads.ServeIfNode(func(string) (harness.Target, error) { return decodeTarget(text) })
	}
}

// descriptionEnv names the environment variable that passes an [encodedTarget] to a companion.
const descriptionEnv = "SUNDER_DESCRIPTION"

// encodedTarget is what a client in another process needs of a target. The file would not do, because a test may change
// the description after reading it.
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
	d.Arguments, d.Environment, d.Files = nil, nil, nil                // only members need them, and they can be large
	text, _ := json.Marshal(encodedTarget{Description: d, Dir: d.dir}) // strings and numbers
	return []string{descriptionEnv + "=" + string(text)}
}

func decodeTarget(text string) (harness.Target, error) {
	var e encodedTarget
	if err := json.Unmarshal([]byte(text), &e); err != nil {
		return nil, fmt.Errorf("%s: %w", descriptionEnv, err)
	}
	e.Description.dir = e.Dir
	return New(e.Description)
}
