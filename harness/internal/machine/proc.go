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

// A process has what /proc says about one.
type process struct {
	name   string
	parent int
	ticks  uint64
}

// A processTable has all processes, by their IDs.
type processTable map[int]process

func readProcesses() processTable {
	all, _ := os.ReadDir("/proc") // other systems have none
	table := processTable{}
	for _, f := range all {
		if pid, err := strconv.Atoi(f.Name()); err == nil {
			if p, ok := readProcess(pid); ok {
				table[pid] = p
			}
		}
	}
	return table
}

// lineage returns a process and its ancestors. The first process of a PID namespace has the parent 0.
func (t processTable) lineage(pid int) (all []int) {
	for ; pid > 0 && !slices.Contains(all, pid); pid = t[pid].parent {
		all = append(all, pid)
	}
	return all
}

// descendants returns the given processes and all their descendants, by process ID.
func (t processTable) descendants(roots []int) map[int]descendant {
	found := make(map[int]descendant)
	for pid, p := range t {
		lineage := t.lineage(pid)
		if i := slices.IndexFunc(lineage, func(pid int) bool { return slices.Contains(roots, pid) }); i >= 0 {
			found[pid] = descendant{root: lineage[i], ticks: p.ticks}
		}
	}
	return found
}

// engineDaemons are the programs of Docker that copy a container's output, without being among its ancestors.
var engineDaemons = []string{"dockerd", "containerd"}

// helpers returns the processes that work for nodes in containers: their agents, their shims and the engine.
func (t processTable) helpers(controller int, nodes []int) (all []int) {
	shared := t.lineage(controller)
	for _, node := range nodes {
		if lineage := t.lineage(node); len(lineage) > 1 && !slices.Contains(lineage, controller) {
			all = append(all, slices.DeleteFunc(lineage[1:], func(pid int) bool { return slices.Contains(shared, pid) })...)
		}
	}
	for pid, p := range t {
		if len(all) > 0 && slices.Contains(engineDaemons, p.name) {
			all = append(all, pid)
		}
	}
	return all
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

func readProcess(pid int) (p process, ok bool) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return p, false
	}
	// The name in parentheses may contain any character.
	begin, end := bytes.IndexByte(text, '('), bytes.LastIndexByte(text, ')')
	fields := strings.Fields(string(text[end+1:]))
	if len(fields) < 13 || end <= begin {
		return p, false
	}
	parent, err := strconv.Atoi(fields[1])
	user, err1 := strconv.ParseUint(fields[11], 10, 64)
	system, err2 := strconv.ParseUint(fields[12], 10, 64)
	return process{string(text[begin+1 : end]), parent, user + system}, errors.Join(err, err1, err2) == nil
}
