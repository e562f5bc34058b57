//go:build linux && environments

package envtest

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

var kubernetesBin = flag.String("kubernetes.bin", "",
	"directory of '.ci/kubernetes build', which is then not run (default: one in the user's cache)")

// kubeFilesEnv passes the directory with the images and the programs to the isolated test.
const kubeFilesEnv = "SUNDER_TEST_KUBERNETES"

// A kubeNode is a cluster of one node, in the namespaces of an [clitest.Isolated] test. Its kubectl is on the PATH.
type kubeNode struct {
	installation
	data string
}

// newKubeNode returns nil in the outer test, which builds what the namespaces cannot download.
func newKubeNode(t *testing.T) *kubeNode {
	clitest.NeedTools(t, "docker", "containerd", "ctr", "runc", "busybox", "nft", "openssl", "/usr/lib/cni/bridge")
	script, err := filepath.Abs(filepath.Join(root, ".ci", "kubernetes"))
	require.NoError(t, err)
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	bin := cmp.Or(*kubernetesBin, filepath.Join(cache, "sunder-kubernetes"))

	if os.Getenv(clitest.IsolatedEnv) == "" {
		if *kubernetesBin == "" {
			clitest.Shell(t, "%s build %s", script, bin)
		}
		files := t.TempDir()
		t.Setenv(kubeFilesEnv, files)
		clitest.Shell(t, `cd %s
			CGO_ENABLED=0 go build -trimpath -o %[2]s ./cmd/sunder
			ln -s "$(%[2]s/sunder build etcd@v3.7.5)" %[2]s/etcd
			cmd/internal/envtest/testdata/kubernetes/images %[2]s %[2]s/etcd`, root, files)
	}
	if !clitest.Isolated(t) {
		return nil
	}

	files := os.Getenv(kubeFilesEnv)
	k := &kubeNode{data: t.TempDir()}
	kubeconfig := filepath.Join(k.data, "kubeconfig")
	k.installation = installation{t: t, program: filepath.Join(files, "sunder")}.with("KUBECONFIG=" + kubeconfig)
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	k.startService("tcp", "127.0.0.1:6443",
		script, "serve", bin, filepath.Join(files, "etcd"), k.data, filepath.Join(files, "images.tar"))
	k.await("the node", func() bool {
		_, err := os.Stat(kubeconfig)
		return err == nil
	})
	return k
}

func (k *kubeNode) await(what string, condition func() bool) {
	k.t.Helper()
	for deadline := time.Now().Add(10 * time.Minute); !condition(); time.Sleep(200 * time.Millisecond) {
		require.True(k.t, time.Now().Before(deadline), "waiting for %s", what)
	}
}

// kubectl runs a command line whose arguments have no spaces.
func (k *kubeNode) kubectl(format string, args ...any) string {
	k.t.Helper()
	return k.tool("kubectl", strings.Fields(fmt.Sprintf(format, args...))...)
}

// addVolume stands in for a provisioner, and returns the directory of the volume.
func (k *kubeNode) addVolume(name, mode string) string {
	dir := filepath.Join(k.data, name)
	require.NoError(k.t, os.Mkdir(dir, 0o755))
	require.NoError(k.t, os.Chown(dir, 65532, 65532))
	k.kubectl("apply -f %s", writeFile(k.t, "volume.yaml", fmt.Sprintf(`apiVersion: v1
kind: PersistentVolume
metadata: {name: %s}
spec: {accessModes: [%s], capacity: {storage: 20Gi}, hostPath: {path: %s}}`, name, mode, dir)))
	return dir
}

// copyExample returns a copy of a directory of the examples.
func copyExample(t *testing.T, name string) string {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(root, "docs", "examples", name))))
	return dir
}

// editFile replaces texts in a file, which must have them. The arguments are pairs of old and new.
func editFile(t *testing.T, path string, pairs ...string) {
	text := string(storedBytes(t, path))
	for i := 0; i < len(pairs); i += 2 {
		require.Contains(t, text, pairs[i])
		text = strings.ReplaceAll(text, pairs[i], pairs[i+1])
	}
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
}

// awaitJob returns the exit code of the last pod of a Job that has ended, and the output of all its pods.
func (k *kubeNode) awaitJob(name string) (code int, output string) {
	k.t.Helper()
	var conditions string
	k.await("the Job "+name, func() bool {
		conditions = k.kubectl("-n sunder get job/%s -o jsonpath={.status.conditions[*].type}", name)
		return strings.Contains(conditions, "Complete") || strings.Contains(conditions, "Failed")
	})
	output = k.kubectl("-n sunder logs job/%s --all-pods --tail=-1", name)
	k.t.Logf("%s: %s\n%s", name, conditions, output)

	codes := strings.Fields(k.kubectl("-n sunder get pods -l job-name=%s --sort-by=.metadata.creationTimestamp "+
		"-o jsonpath={.items[*].status.containerStatuses[0].state.terminated.exitCode}", name))
	_, err := fmt.Sscan(codes[len(codes)-1], &code)
	require.NoError(k.t, err)
	require.Equal(k.t, code == child.Valid, strings.Contains(conditions, "Complete"))
	return code, output
}
