package target

import (
	"context"

	"github.com/sunder-dev/sunder/harness/node"
)

// VersionReporter is a target whose members can run different versions at the same time, and report their version.
type VersionReporter interface {
	// VersionOf returns a member's version as the command line names it, such as "v3.6.16".
	VersionOf(ctx context.Context, n node.Node) (string, error)
}

// Upgradable is a target with the capability [capability.RollVersions]. Its version may go down as well as up.
type Upgradable interface {
	VersionReporter
	// PrepareVersion takes the steps that the vendor requires before the first member changes its version, and fails
	// until they are complete. It is repeated before each member.
	PrepareVersion(ctx context.Context, members []node.Node, version string) error
	// ClusterRuns returns an error unless a member reports that the cluster as a whole has changed to a version.
	ClusterRuns(ctx context.Context, n node.Node, version string) error
}
