package upstreambugs

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

var (
	fileSystem = flag.String("fs", "ext4", "the file system of the member that loses power")
	delay      = flag.Duration("delay", time.Second, "the time from the snapshot to the power failure")
)

// TestLostRename cuts the power of an etcd member after it has installed a snapshot. The member has default settings,
// and a file system with default options on a loop device. A copy of the device's image has exactly what the file
// system has written to the device, so it stands for the disk after a power failure.
func TestLostRename(t *testing.T) {
	program := os.Getenv("ETCD")
	if program == "" || os.Geteuid() != 0 {
		stop := t.Skip
		if os.Getenv("CI") == "true" {
			stop = t.Fatal
		}
		stop("needs root, and the path of an etcd program in ETCD")
	}
	dir := t.TempDir()
	image := filepath.Join(dir, "image")
	afterFailure := filepath.Join(dir, "image-after-failure")
	disk := filepath.Join(dir, "disk")
	must(t, os.Mkdir(disk, 0o700))
	run(t, "truncate", "--size=1G", image) // on a smaller device, ext4 would choose smaller blocks
	run(t, "mkfs."+*fileSystem, "-q", image)
	run(t, "mount", "-o", "loop", image, disk)
	t.Cleanup(func() { run(t, "umount", disk) })

	// The two peers only provide the snapshot. Their flags make that fast.
	members := newEtcdCluster(t, program, 3)
	peer, victim := members[0], members[2]
	for _, m := range members[:2] {
		m.start(t.TempDir(), "--snapshot-count=100", "--unsafe-no-fsync")
	}
	peer.put("first")
	data := filepath.Join(disk, "data")
	victim.start(data)
	victim.countKeys()
	victim.stop(syscall.SIGTERM)

	// A leader keeps 5,000 entries for slow followers. After more, the victim needs a snapshot.
	for i := range 5300 {
		peer.put(fmt.Sprint("missed-", i))
	}
	run(t, "sync", "--file-system", disk)
	victim.start(data)
	victim.awaitLog("closed old backend file")
	time.Sleep(*delay)

	must(t, victim.process.Process.Signal(syscall.SIGSTOP))
	run(t, "cp", "--sparse=always", image, afterFailure)
	victim.stop(syscall.SIGKILL)
	run(t, "umount", disk)
	run(t, "mount", "-o", "loop", afterFailure, disk)
	received, err := filepath.Glob(filepath.Join(data, "member", "snap", "*.snap.db"))
	must(t, err)
	t.Log("the rename was lost:", len(received) > 0)

	victim.start(data)
	var violation error
	if got, want := victim.countKeys(), peer.countKeys(); got != want {
		violation = fmt.Errorf("a linearizable read counts %d keys at %s, but %d at %s", want, peer.name, got, victim.name)
	}
	conclude(t, violation)
}

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	if output, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, output)
	}
}
