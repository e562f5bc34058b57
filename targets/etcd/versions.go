package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
)

var declaredVersion = regexp.MustCompile(`(?m)^\s*Version\s*= "([^"+]+)`)

// workTree implements [target.Entry].WorkTree.
func workTree(dir string) (mainDir, version string, err error) {
	file := filepath.Join(dir, "api", "version", "version.go")
	text, err := os.ReadFile(file)
	if err != nil {
		return "", "", fmt.Errorf("%s is not the top directory of etcd 3.5 or later: %w", dir, err)
	}
	found := declaredVersion.FindSubmatch(text)
	if found == nil {
		return "", "", fmt.Errorf("%s does not declare a Version", file)
	}
	return filepath.Join(dir, "server"), "v" + string(found[1]), nil
}

// setOthers sets the versions with which members may be restarted. Members may differ by one minor version
// (etcd's documentation, "Upgrading etcd clusters and applications").
func (t *Target) setOthers(others []string) error {
	own, err := parse(t.Version)
	if err != nil {
		return err
	}
	for _, other := range others {
		v, err := parse(other)
		if err != nil {
			return err
		}
		if v.minor < own.minor-1 || v.minor > own.minor+1 || v.minor < own.minor && own.minor < firstDowngrade {
			return fmt.Errorf("a cluster of %s cannot run %s: other versions must have the same minor version, the next "+
				"one or, from 3.%d on, the previous one", t.Version, other, firstDowngrade)
		}
	}
	t.Others = others
	return nil
}

// VersionOf implements [target.VersionReporter].
func (t *Target) VersionOf(ctx context.Context, n node.Node) (string, error) {
	c, err := t.maintenance(n)
	if err != nil {
		return "", err
	}
	s, err := c.Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return "", err
	}
	return "v" + s.Version, nil
}

// firstDowngrade is the first minor version whose clusters can be downgraded while they run.
const firstDowngrade = 6

// downgrades reports whether a version is of an older series than the launched one.
func (t *Target) downgrades(other string) bool {
	own, _ := parse(t.Version) // setOthers has validated both
	v, _ := parse(other)
	return v.minor < own.minor
}

// versionChanges returns the capabilities that follow from the versions of the run. A member that is older than its
// cluster does not start, except in a downgrade.
func (t *Target) versionChanges() (can []capability.Name) {
	if len(t.Others) > 0 && !slices.ContainsFunc(t.Others, t.downgrades) {
		can = append(can, capability.MixVersions)
	}
	if len(t.Others) == 1 {
		can = append(can, capability.RollVersions)
	}
	return can
}

// Advice implements [target.Adviser].
func (t *Target) Advice(c capability.Name) string {
	switch {
	case c == capability.MixVersions && len(t.Others) > 0:
		return "an older version starts only in a downgrade; use --nemesis upgrade"
	case c == capability.RollVersions:
		return "name two versions, as in --target etcd@v3.5.35,v3.6.16"
	case c == capability.RaftMessages:
		return "its members use TLS"
	case c == capability.AccessControl:
		return "add --auth"
	}
	return ""
}

// leastPatch is the first release of a minor version from which etcd's upgrade guides support an upgrade to the next.
var leastPatch = map[int]int{5: 32, 6: 11}

// Warnings implements [target.Warner].
func (t *Target) Warnings() (warnings []string) {
	warnings = t.settingWarnings()
	own, _ := parse(t.Version) // setOthers has validated all
	for _, other := range t.Others {
		if v, _ := parse(other); v.minor > own.minor && own.patch < leastPatch[own.minor] {
			warnings = append(warnings, fmt.Sprintf("etcd does not support an upgrade from %s to %s: update to v3.%d.%d or "+
				"later first", t.Version, other, own.minor, leastPatch[own.minor]))
		}
	}
	return warnings
}

// series returns the minor version of a release as members report it for the cluster and their storage: "3.5.".
func series(version string) string {
	v, _ := parse(version) // setOthers has validated it
	return fmt.Sprintf("3.%d.", v.minor)
}

// PrepareVersion implements [target.Upgradable]. An upgrade needs nothing. For a downgrade it does what 'etcdctl
// downgrade enable' does, which includes the validation, and waits until all members have converted their storage.
func (t *Target) PrepareVersion(ctx context.Context, members []node.Node, version string) (err error) {
	if !t.downgrades(version) {
		return nil
	}
	for _, n := range members {
		if _, done := t.prepared.Load(n.Name()); !done {
			err = errors.Join(err, t.prepareDowngrade(ctx, n, series(version)))
		}
	}
	return err
}

// prepareTimeout limits the requests to one member, so that one that is cut off does not hold up the others.
const prepareTimeout = time.Second

func (t *Target) prepareDowngrade(ctx context.Context, n node.Node, series string) error {
	ctx, cancel := context.WithTimeout(ctx, prepareTimeout)
	defer cancel()
	c, err := t.maintenance(n)
	if err != nil {
		return err
	}
	s, err := c.Status(ctx, &etcdserverpb.StatusRequest{})
	switch {
	case err != nil:
	case strings.HasPrefix(s.StorageVersion, series):
		t.prepared.Store(n.Name(), true)
		return nil
	default:
		_, err = c.Downgrade(ctx, &etcdserverpb.DowngradeRequest{
			Action: etcdserverpb.DowngradeRequest_ENABLE, Version: strings.TrimSuffix(series, "."),
		})
		if err == nil || says(err, rpctypes.ErrDowngradeInProcess) {
			err = fmt.Errorf("its storage still has version %s", s.StorageVersion)
		}
	}
	return fmt.Errorf("%s: %w", n.Name(), err)
}

// ClusterRuns implements [target.Upgradable] with the cluster version, which the leader raises once all members have
// been upgraded.
func (t *Target) ClusterRuns(ctx context.Context, n node.Node, version string) error {
	url := scheme(t.access.TLS != nil) + n.Addr(portClient) + "/version"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := (&http.Transport{TLSClientConfig: t.access.TLS, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var decoded struct {
		Cluster string `json:"etcdcluster"`
	}
	if err := json.NewDecoder(io.LimitReader(response.Body, 1<<10)).Decode(&decoded); err != nil {
		return fmt.Errorf("answer of /version: %w", err)
	}
	if !strings.HasPrefix(decoded.Cluster, series(version)) {
		return fmt.Errorf("the cluster version is %.20q", decoded.Cluster)
	}
	return nil
}
