package programs

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

func sunderBuild(version, revision, goos, arch string) *debug.BuildInfo {
	return &debug.BuildInfo{
		Path: command, Main: debug.Module{Path: ownModule, Version: version},
		Settings: []debug.BuildSetting{
			{Key: "GOOS", Value: goos}, {Key: "GOARCH", Value: arch}, {Key: "CGO_ENABLED", Value: "0"},
			{Key: "vcs.revision", Value: revision},
		},
	}
}

func TestOnlyAnAgentOfTheSameVersionIsAccepted(t *testing.T) {
	running := sunderBuild("v1.2.0", "abc", "darwin", "arm64")
	require.NoError(t, checkAgent(sunderBuild("v1.2.0", "abc", "linux", "amd64"), running, "amd64"))
	for want, agent := range map[string]*debug.BuildInfo{
		"it is sunder v1.1.0 (commit def), but this is v1.2.0 (commit abc)": sunderBuild("v1.1.0", "def", "linux", "amd64"),
		"it is sunder v1.2.0 (commit def), but this is v1.2.0 (commit abc)": sunderBuild("v1.2.0", "def", "linux", "amd64"),
		"it does not record its version":                                    sunderBuild("(devel)", "", "linux", "amd64"),
		"it is not a static build of sunder for linux/amd64":                sunderBuild("v1.2.0", "abc", "linux", "arm64"),
	} {
		require.EqualError(t, checkAgent(agent, running, "amd64"), want)
	}
}

func TestTheAgentIsFoundThroughALink(t *testing.T) {
	archive, link := t.TempDir(), filepath.Join(t.TempDir(), "sunder")
	require.NoError(t, os.WriteFile(filepath.Join(archive, "sunder"), nil, 0o755))
	require.NoError(t, os.Symlink(filepath.Join(archive, "sunder"), link))
	running := sunderBuild("v1.2.0", "abc", "darwin", "arm64")
	_, err := bundledAgent(link, running, "arm64")
	require.ErrorIs(t, err, fs.ErrNotExist)

	require.NoError(t, os.Mkdir(filepath.Join(archive, "agents"), 0o755))
	require.NoError(t, os.Symlink(os.Args[0], filepath.Join(archive, agentFile("arm64"))))
	_, err = bundledAgent(link, running, "arm64")
	require.ErrorContains(t, err, "sunder-linux-arm64: it is not a static build of sunder")
}

func TestTheVersionToDownloadIsThatOfSunder(t *testing.T) {
	user := debug.Module{Path: "example.com/tests", Version: "v9.0.0"}
	for name, c := range map[string]struct {
		info debug.BuildInfo
		want string
	}{
		"the command":  {*sunderBuild("v1.2.0", "", "", ""), "v1.2.0"},
		"uncommitted":  {*sunderBuild("v1.2.0+dirty", "", "", ""), ""},
		"as a library": {debug.BuildInfo{Main: user, Deps: []*debug.Module{{Path: ownModule, Version: "v1.1.0"}}}, "v1.1.0"},
		"replaced":     {debug.BuildInfo{Main: user, Deps: []*debug.Module{{Path: ownModule, Version: "v1.1.0", Replace: &user}}}, ""},
	} {
		require.Equal(t, c.want, moduleVersion(&c.info), name)
	}
}

func TestCheckSelfBuildsNothing(t *testing.T) {
	t.Setenv("PATH", "")
	require.ErrorContains(t, CheckSelf("amd64"), "must first build a static sunder from source, because this program")
}
