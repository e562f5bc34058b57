package reproducer

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/nemesis"
)

func writeFile(t *testing.T, path, text string) string {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

func TestAFileSurvivesReadingAndWriting(t *testing.T) {
	const text = `# Run this with: sunder repeat FILE
version: 1
about: "Stale read: #1 is {old}."
finding: linear/stale-read
target: etcd@v3.7.5
workload: register,kv
seed: 7
flags:
  nodes: 3
  roam: true
  target-flag: a=1,b=2
schedule:
  every: 3s
  faults:
    - at 1s kill leader for 500ms
    - {"at": "2s", "fault": {"deeds": [{"deed": "move-leader", "nodes": ["n1"], "with": {"to": "n2"}}], "family": "move-leader"}, "for": "10ms"}
needs: [node.kill]
rate: {hits: 4, tries: 5}
necessary:
  - step 1
`
	path := writeFile(t, filepath.Join(t.TempDir(), File), text)
	r, err := Read(path)
	require.NoError(t, err)
	require.Equal(t, []string{
		"--fail-fast-on=linear", "--nodes=3", "--profile=fixed", "--roam=true", "--schedule=" + path, "--seed=7",
		"--target=etcd@v3.7.5", "--target-flag=a=1,b=2", "--workload=register,kv",
	}, r.Args(path))

	require.NoError(t, r.Write(path))
	written, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, text, string(written))

	schedule, err := nemesis.Default().ReadSchedule(path)
	require.NoError(t, err)
	require.Len(t, schedule.Faults, 2)
	require.True(t, schedule.Required)
}

func TestMistakesInAFile(t *testing.T) {
	for text, want := range map[string]string{
		"target: etcd":                                     "names no finding",
		"finding: a/b\nsteps: []":                          "steps",
		"finding: a/b\nversion: 2":                         "only up to version 1; upgrade sunder",
		"finding: a/b\nflags: {out: /tmp}":                 "flags.out: a reproducer cannot have this",
		"finding: a/b\nflags: {target: etcd}":              "flags.target: a reproducer cannot have this",
		"finding: a/b\nrate: {hits: 6, tries: 5}":          "6 of 5 tries is not a rate",
		"finding: a/b\nnemesis: kill\nschedule: {}":        "a schedule replaces the nemesis",
		"finding: a/b\nflags: {pw: '${SUNDER_SECRET_NO}'}": "the environment variable SUNDER_SECRET_NO",

		"finding: a/b\nschedule:\n#  faults: []\nseed: 1":     "schedule: it has no steps",
		"finding: a/b\nschedule:\n  # faults: []\n":           "schedule: it has no steps",
		"finding: a/b\nflags:\n target-flag: |\n  a=1\n  b=2": "flags.target-flag: separate the pairs by commas",
		"finding: a/b\nflags:\n limits: |\n  a=1\n  b=2":      "flags.limits: separate the pairs by commas",
	} {
		_, err := Read(writeFile(t, filepath.Join(t.TempDir(), File), text))
		require.ErrorContains(t, err, want, text)
	}
}

func TestSecretsStayOutOfTheFile(t *testing.T) {
	r := Reproducer{Finding: "log/panic", About: "n1 logged hunter2"}.With(Flags{
		"target-flag": `snapshot-count=100,auth-token-ttl=5,password=hunter2,"hcl=encrypt = ""c2VjcmV0""",dsn=pg://u:pw9@h`,
		"api-key":     "k-123456",
		"auth":        "true",
	})
	path := filepath.Join(t.TempDir(), File)
	require.NoError(t, r.Write(path))

	text, err := os.ReadFile(path)
	require.NoError(t, err)
	for _, secret := range []string{"hunter2", "c2VjcmV0", "pw9", "k-123456"} {
		require.NotContains(t, string(text), secret)
	}
	require.Contains(t, string(text), "snapshot-count=100,auth-token-ttl=5,password=${SUNDER_SECRET_PASSWORD}")
	require.Contains(t, string(text), "auth: true")

	t.Setenv("SUNDER_SECRET_PASSWORD", "hunter2")
	t.Setenv("SUNDER_SECRET_HCL", `encrypt = "c2VjcmV0"`)
	t.Setenv("SUNDER_SECRET_DSN", "pg://u:pw9@h")
	t.Setenv("SUNDER_SECRET_API_KEY", "k-123456")
	read, err := Read(path)
	require.NoError(t, err)
	require.Equal(t, r.Args(path), read.Args(path))

	require.NoError(t, read.Write(path)) // as into the directory of a try
	again, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, string(text), string(again))
}

func TestPathsNeedNoWorkingDirectory(t *testing.T) {
	top := t.TempDir()
	target := writeFile(t, filepath.Join(top, "kv.yaml"), "")
	path := writeFile(t, filepath.Join(top, "tests", "bugs", File),
		"finding: a/b\ntarget: kv.yaml\nflags: {accept: missing.yaml}")

	t.Chdir(t.TempDir())
	r, err := Read(path)
	require.NoError(t, err)
	require.Equal(t, target, r.Target)
	require.Equal(t, "missing.yaml", r.Flags["accept"], "the run names what it cannot find")

	raced, err := Read(writeFile(t, filepath.Join(top, "tests", File), "finding: a/b\ntarget: kv.yaml+race"))
	require.NoError(t, err)
	require.Equal(t, target+"+race", raced.Target)
	require.Len(t, raced.Starts(), 1)

	writeFile(t, "kv.yaml", "")
	r, err = Read(path)
	require.NoError(t, err)
	require.Equal(t, "kv.yaml", r.Target, "the working directory comes first")
}
