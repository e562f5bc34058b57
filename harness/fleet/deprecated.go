// Package fleet forwards to [local] and [docker], into which it was split.
//
// Deprecated: Use the packages harness/fleet/local and harness/fleet/docker.
package fleet

import (
	"context"
	"time"

	"github.com/sunder-dev/sunder/harness/fleet/docker"
	"github.com/sunder-dev/sunder/harness/fleet/local"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

const (
	// AgentProgram is the path of sunder in its own image.
	AgentProgram = "/sunder"
	// DataDir is [history.DataDir].
	DataDir = history.DataDir
	// WatchdogEnv is [node.WatchdogEnv].
	WatchdogEnv = node.WatchdogEnv
)

// The types of the two fleets.
type (
	Local        = local.Fleet
	Docker       = docker.Fleet
	DockerConfig = docker.Config
	Engine       = docker.Engine
	Facts        = docker.Facts
	Image        = docker.Image
	Cleaned      = docker.Cleaned
)

// NewLocal calls [local.New].
func NewLocal(dir string, latency time.Duration) *Local { return local.New(dir, latency) }

// Connect calls [docker.Connect].
func Connect(ctx context.Context) (*Engine, error) { return docker.Connect(ctx) }

// NewDocker calls [docker.New].
func NewDocker(e *Engine, c DockerConfig) *Docker { return docker.New(e, c) }
