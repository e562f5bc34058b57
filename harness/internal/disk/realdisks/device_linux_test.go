//go:build integration

package realdisks

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// A fileSystem is a real one with default options.
type fileSystem struct {
	name  string
	size  int64 // the least that its mkfs accepts, or a little more
	flags []string
	image string // has the initial files
}

// ext4 gets the settings of a disk of usual size, because mkfs would choose smaller blocks for this one.
var fileSystems = []fileSystem{
	{name: "ext4", size: 32 << 20, flags: []string{"-T", "default"}},
	{name: "xfs", size: 300 << 20},
	{name: "btrfs", size: 128 << 20},
}

// available returns an error unless the file system can be made and mounted.
func (f *fileSystem) available() error {
	if _, err := exec.LookPath("mkfs." + f.name); err != nil {
		return err
	}
	fd, err := unix.Fsopen(f.name, unix.FSOPEN_CLOEXEC)
	if err != nil {
		return fmt.Errorf("ask the kernel for %s: %w", f.name, err)
	}
	return unix.Close(fd)
}

// format makes the image.
func (f *fileSystem) format(t *testing.T, dir string) {
	f.image = filepath.Join(dir, f.name)
	require.NoError(t, os.WriteFile(f.image, nil, 0o600))
	require.NoError(t, os.Truncate(f.image, f.size))
	out, err := exec.CommandContext(t.Context(), "mkfs."+f.name, append(f.flags, "-q", f.image)...).CombinedOutput()
	require.NoError(t, err, string(out))
	f.mounted(t, f.image, func(root, _ string) {
		require.NoError(t, os.Mkdir(root, 0o700))
		require.NoError(t, initial.run(root, 1))
	})
	// XFS fills its log with zeros, which would take most of the time of each copy.
	out, err = exec.CommandContext(t.Context(), "fallocate", "--dig-holes", f.image).CombinedOutput()
	require.NoError(t, err, string(out))
}

// crash runs a program on a file system of its own, because a sync would commit the changes of other programs too. It
// returns the states before and after a power failure.
func (f *fileSystem) crash(t *testing.T, p program) (before, after state) {
	live, copied := f.image+".live", f.image+".copy"
	copyImage(t, f.image, live)
	f.mounted(t, live, func(root, device string) {
		warmUp(t, root)
		require.NoError(t, p.run(root, firstNumber))
		for { // the copy shows one moment only if the device was idle throughout
			writes, idle := activity(t, device)
			copyImage(t, live, copied)
			if later, stillIdle := activity(t, device); idle && stillIdle && later == writes {
				break
			}
		}
		var err error
		before, err = readState(root)
		require.NoError(t, err)
	})
	f.mounted(t, copied, func(root, _ string) {
		var err error
		after, err = readState(root)
		require.NoError(t, err)
	})
	return before, after
}

// warmUp loads the files into the kernel's caches, where a server would have them. ext4 does not know whether a file
// that it has just loaded has changes in the journal, so any sync of that file would commit the journal.
func warmUp(t *testing.T, root string) {
	_, err := readState(root)
	require.NoError(t, err)
	dir, err := os.Open(root)
	require.NoError(t, err)
	defer dir.Close()
	require.NoError(t, unix.Syncfs(int(dir.Fd())))
}

// activity returns the number of writes that a device has completed, and whether no request is under way.
func activity(t *testing.T, device string) (writes string, idle bool) {
	text, err := os.ReadFile(filepath.Join("/sys/block", filepath.Base(device), "stat"))
	require.NoError(t, err)
	fields := strings.Fields(string(text))
	return fields[4], fields[8] == "0"
}

// copyImage copies a sparse file to a new one.
func copyImage(t *testing.T, from, to string) {
	source, err := os.Open(from)
	require.NoError(t, err)
	defer source.Close()
	require.NoError(t, os.RemoveAll(to))
	target, err := os.Create(to)
	require.NoError(t, err)
	defer target.Close()
	info, err := source.Stat()
	require.NoError(t, err)
	require.NoError(t, target.Truncate(info.Size()))
	for end := int64(0); ; {
		start, err := source.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			return
		}
		require.NoError(t, err)
		end, err = source.Seek(start, unix.SEEK_HOLE)
		require.NoError(t, err)
		data := make([]byte, end-start)
		_, err = source.ReadAt(data, start)
		require.NoError(t, err)
		_, err = target.WriteAt(data, start)
		require.NoError(t, err)
	}
}

// mounted calls use while an image is mounted. The programs' files are in root.
func (f *fileSystem) mounted(t *testing.T, image string, use func(root, device string)) {
	device, err := attach(image)
	require.NoError(t, err)
	defer device.Close()
	dir := f.image + ".mount"
	require.NoError(t, os.MkdirAll(dir, 0o700))
	require.NoError(t, unix.Mount(device.Name(), dir, f.name, 0, ""), "mount %s", f.name)
	defer func() { require.NoError(t, unix.Unmount(dir, 0)) }()
	use(filepath.Join(dir, "root"), device.Name())
}

// attach puts an image on a free loop device. The kernel frees the device once it is closed and not mounted.
func attach(image string) (*os.File, error) {
	control, err := os.OpenFile("/dev/loop-control", os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer control.Close()
	backing, err := os.OpenFile(image, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer backing.Close()
	config := unix.LoopConfig{Fd: uint32(backing.Fd()), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}}
	for {
		number, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
		if err != nil {
			return nil, fmt.Errorf("find a free loop device: %w", err)
		}
		device, err := os.OpenFile(fmt.Sprint("/dev/loop", number), os.O_RDWR, 0)
		if err != nil {
			return nil, err
		}
		if err = unix.IoctlLoopConfigure(int(device.Fd()), &config); err == nil {
			return device, nil
		}
		_ = device.Close()
		if !errors.Is(err, unix.EBUSY) { // EBUSY: another process has taken it meanwhile
			return nil, fmt.Errorf("configure %s: %w", device.Name(), err)
		}
	}
}
