package nodehost

import (
	"cmp"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/internal/disk"
)

func mountDisk(dir, backing string) (faultyDisk, error) {
	d, err := disk.Mount(cmp.Or(backing, dir))
	if err != nil || backing == "" {
		return d, err
	}
	if err := unix.Mount(backing, dir, "", unix.MS_BIND, ""); err != nil {
		return nil, errors.Join(fmt.Errorf("mount it at %s: %w", dir, err), d.Close())
	}
	return boundDisk{d, dir}, nil
}

// boundDisk is a disk with a second mount point.
type boundDisk struct {
	*disk.Disk
	dir string
}

func (d boundDisk) Close() error {
	if err := unix.Unmount(d.dir, unix.MNT_DETACH); err != nil {
		return err
	}
	return d.Disk.Close()
}
