package idmap

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// A Map is the content of a uid_map or gid_map file.
type Map = []syscall.SysProcIDMap

// As returns the maps of a namespace in which this process has the given user and group ID. Their first entries map
// only that ID. For root, if it may, further entries map the other IDs to themselves.
func As(id int) (users, groups Map, err error) {
	var allUsers, allGroups Map
	if MapsOthers() {
		if allUsers, err = Read("/proc/self/uid_map"); err != nil {
			return nil, nil, err
		}
		if allGroups, err = Read("/proc/self/gid_map"); err != nil {
			return nil, nil, err
		}
	}
	return rename(os.Geteuid(), id, allUsers), rename(os.Getegid(), id, allGroups), nil
}

// MapsOthers reports whether this process is root, and has kept the capabilities to map IDs other than its own.
func MapsOthers() bool {
	return os.Geteuid() == 0 && Capable(unix.CAP_SETUID) && Capable(unix.CAP_SETGID)
}

// Capable reports whether this process has a capability in its user namespace.
func Capable(capability uint) bool {
	var sets [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	return err == nil && sets[capability/32].Effective&(1<<(capability%32)) != 0
}

// rename maps the ID outside to inside, and every other ID that exists in the current namespace to itself.
func rename(outside, inside int, current Map) Map {
	m := Map{{ContainerID: inside, HostID: outside, Size: 1}}
	keep := func(from, to int) {
		if from < to {
			m = append(m, syscall.SysProcIDMap{ContainerID: from, HostID: from, Size: to - from})
		}
	}
	for _, r := range current {
		from, to := r.ContainerID, r.ContainerID+r.Size
		for _, taken := range []int{min(outside, inside), max(outside, inside)} {
			if from <= taken && taken < to {
				keep(from, taken)
				from = taken + 1
			}
		}
		keep(from, to)
	}
	return m
}

// OfRoot reports whether a map of users has the form that As(0) gives. The initial namespace never has: its map is one
// range of all IDs. Nor have the namespaces of container engines, whose ranges are shifted.
func OfRoot(users Map) bool {
	if len(users) == 0 || users[0].ContainerID != 0 || users[0].Size != 1 {
		return false
	}
	shifted := func(r syscall.SysProcIDMap) bool { return r.ContainerID != r.HostID }
	return len(users) == 1 || !slices.ContainsFunc(users, shifted)
}

// Read reads a uid_map or gid_map file.
func Read(path string) (Map, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var m Map
	for line := range strings.Lines(string(text)) {
		var inside, outside, size int64
		if _, err := fmt.Sscan(line, &inside, &outside, &size); err != nil {
			return nil, fmt.Errorf("%s: %q: %w", path, line, err)
		}
		size = min(size, math.MaxInt-inside) // an int may have 32 bits
		m = append(m, syscall.SysProcIDMap{ContainerID: int(inside), HostID: int(outside), Size: int(size)})
	}
	return m, nil
}
