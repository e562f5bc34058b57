package consul

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
)

// workTree implements [target.Entry].WorkTree. Like a server, it leaves out a suffix such as -dev.
func workTree(dir string) (mainDir, version string, err error) {
	text, err := os.ReadFile(filepath.Join(dir, "version", "VERSION"))
	if err != nil {
		return "", "", fmt.Errorf("%s is not the top directory of Consul: %w", dir, err)
	}
	version, _, _ = strings.Cut(strings.TrimSpace(string(text)), "-")
	return dir, "v" + version, nil
}

// VersionOf implements [target.VersionReporter].
func (t *Target) VersionOf(ctx context.Context, n node.Node) (string, error) {
	var s agentSelf
	_, err := get(ctx, t.status, n.Addr(portHTTP), "/v1/agent/self", &s)
	return "v" + s.Config.Version, err
}

// PrepareVersion implements [target.Upgradable]. Consul needs no preparation.
func (*Target) PrepareVersion(context.Context, []node.Node, string) error { return nil }

// ClusterRuns implements [target.Upgradable]. Consul has no version beyond that of its servers.
func (*Target) ClusterRuns(context.Context, node.Node, string) error { return nil }

// longestJump is how many major releases, such as 1.19 to 1.20, Consul's upgrade instructions allow in one step.
const longestJump = 2

// seriesOfV1 is the number of major releases before 2.0, which followed 1.22.
const seriesOfV1 = 23

// release returns the position of a version's series among Consul's major releases.
func release(version string) int {
	var major, minor int
	_, _ = fmt.Sscanf(version, "v%d.%d", &major, &minor) // checkVersion has validated it
	return (major-1)*seriesOfV1 + minor
}

// Warnings implements [target.Warner].
func (t *Target) Warnings() (warnings []string) {
	warnings = slices.Clone(t.user.warnings)
	for _, other := range t.Others {
		switch {
		case semver.Compare(semver.MajorMinor(other), semver.MajorMinor(t.version)) < 0:
			warnings = append(warnings, fmt.Sprintf("Consul has no rolling downgrade from %s to %s: its instructions "+
				"restore a snapshot instead", t.version, other))
		case release(other)-release(t.version) > longestJump:
			warnings = append(warnings, fmt.Sprintf("Consul supports an upgrade from %s to %s only between long-term "+
				"support releases of its enterprise edition: go through a release in between", t.version, other))
		}
	}
	return warnings
}

// Advice implements [target.Adviser].
func (t *Target) Advice(c capability.Name) string {
	switch c {
	case capability.RollVersions:
		return "name two versions, as in --target consul@v1.21.0,v1.22.7"
	case capability.RaftMessages:
		return "its servers use TLS"
	case capability.AccessControl:
		return "add --auth"
	}
	return ""
}
