package nodehost

import (
	"cmp"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/fleet/disk"
)

func mountDisk(dir, backing string) (faultyDisk, error) {
	d, err := disk.Mount(cmp.Or(backing, dir))
	if err != nil || backing == "" {
		return d, err
	}
	bound := boundDisk{d, dir, backing}
	if err := bound.bind(); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return bound, nil
}

// boundDisk is a disk with a second mount point.
type boundDisk struct {
	*disk.Disk
	dir, backing string
}

func (d boundDisk) bind() error {
	if err := unix.Mount(d.backing, d.dir, "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount it at %s: %w", d.dir, err)
	}
	return nil
}

// LoseNames mounts the disk anew, and first waits for the end of the old file system, which any mount point prevents.
func (d boundDisk) LoseNames() (int, error) {
	if err := unix.Unmount(d.dir, unix.MNT_DETACH); err != nil {
		return 0, err
	}
	lost, err := d.Disk.LoseNames()
	return lost, errors.Join(err, d.bind())
}

func (d boundDisk) Close() error {
	if err := unix.Unmount(d.dir, unix.MNT_DETACH); err != nil {
		return err
	}
	return d.Disk.Close()
}
