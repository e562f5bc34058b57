package machine

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Runs reports whether a process is running the program at the given path.
func Runs(pid int, program string) bool {
	running, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	return err == nil && running == program
}

func pids(nodes []Process) (all []int) {
	for _, p := range nodes {
		all = append(all, p.Pid())
	}
	return all
}

// descendant has the CPU time of a process, and the root of its tree.
type descendant struct {
	root  int
	ticks uint64
}

// descendants returns the given processes and all their descendants, by process ID.
func descendants(roots []int) map[int]descendant {
	all, err := os.ReadDir("/proc")
	if err != nil {
		return nil
	}
	parents, found := make(map[int]int), make(map[int]descendant)
	for _, f := range all {
		if pid, err := strconv.Atoi(f.Name()); err == nil {
			if parent, used, ok := processTicks(pid); ok {
				parents[pid], found[pid] = parent, descendant{ticks: used}
			}
		}
	}
	for pid, p := range found {
		p.root = pid
		for p.root > 0 && !slices.Contains(roots, p.root) { // the first process of a PID namespace has the parent 0
			p.root = parents[p.root]
		}
		found[pid] = p
		if p.root == 0 {
			delete(found, pid)
		}
	}
	return found
}

// machineTicks returns how long the CPUs have been busy and idle since boot.
func machineTicks() (busy, idle uint64, ok bool) {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, 0, false
	}
	line, _, _ := strings.Cut(string(text), "\n")
	fields := strings.Fields(line) // cpu user nice system idle iowait irq softirq steal guest guest_nice
	for i := 1; i < min(len(fields), 9); i++ {
		n, err := strconv.ParseUint(fields[i], 10, 64)
		if err != nil {
			return 0, 0, false
		}
		if i == 4 || i == 5 {
			idle += n
		} else {
			busy += n
		}
	}
	return busy, idle, len(fields) > 8
}

// processTicks returns the parent and the CPU time of a process.
func processTicks(pid int) (parent int, ticks uint64, ok bool) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return 0, 0, false
	}
	// The name in parentheses may contain any character.
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(fields) < 13 {
		return 0, 0, false
	}
	parent, err = strconv.Atoi(fields[1])
	user, err1 := strconv.ParseUint(fields[11], 10, 64)
	system, err2 := strconv.ParseUint(fields[12], 10, 64)
	return parent, user + system, errors.Join(err, err1, err2) == nil
}
