package failpoint

// This file is compiled into servers under test, like process.go.
//
// Goroutines use the counters without synchronization, which would slow the server down, and would hide its own races
// from the race detector. A count may thus be too low, but a block that has run never has a count of 0.

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"unsafe"
)

// CountersEnv is the environment variable with the path of the file in which a node's processes count the passes
// through each block of their code. They map it into their memory, so it is complete even after a kill.
const CountersEnv = "SUNDER_COUNTERS"

// MaxPasses is the number of passes after which a process stops counting a block. Busy code then costs one comparison.
const MaxPasses = 255

// That file has the ID of the program, and then a counter for each block. The table of the blocks is in a second file,
// whose name adds a dot and the ID.
const idBytes, counterBytes = 16, 4

// counters has an element for each block.
type counters struct {
	program string
	own     []uint8  // the passes of this process
	shared  []uint32 // those of all processes of the node
	wanted  []bool   // a trap may wait there
}

// CountBlocks begins to share the counts of a program, whose code keeps them in own. The code must then call the result
// at each pass that it counts, with ^block where no trap may hold it. The function share maps a file into memory.
func (p *Process) CountBlocks(
	program, table string, own []uint8, share func(f *os.File, size int) ([]byte, error),
) (pass func(block int)) {
	c := &counters{program: program, own: own, shared: make([]uint32, len(own)), wanted: make([]bool, len(own))}
	if path := os.Getenv(CountersEnv); path != "" && len(own) > 0 {
		if err := c.open(path, table, share); err != nil {
			fmt.Fprintln(os.Stderr, "sunder: count blocks:", err)
		}
	}
	c.addEarlyPasses()

	p.mu.Lock()
	defer p.mu.Unlock()
	p.armBlocks = c.arm
	return func(block int) {
		if block < 0 {
			c.count(^block)
		} else if c.count(block) {
			c.catch(p, block)
		}
	}
}

// open continues the counts of earlier processes, unless those ran another program.
func (c *counters) open(path, table string, share func(*os.File, int) ([]byte, error)) error {
	size := idBytes + counterBytes*len(c.own)
	if old, _ := os.ReadFile(path); len(old) != size || !bytes.HasPrefix(old, []byte(c.program)) {
		empty := make([]byte, size)
		copy(empty, c.program)
		err := errors.Join(os.WriteFile(path+"."+c.program, []byte(table), 0o644), os.WriteFile(path+".new", empty, 0o644))
		if err == nil {
			err = os.Rename(path+".new", path) // a reader or a kill must not meet half a file
		}
		if err != nil {
			return err
		}
	}

	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close() // the mapping outlives the file descriptor
	memory, err := share(f, size)
	if err == nil {
		c.shared = unsafe.Slice((*uint32)(unsafe.Pointer(&memory[idBytes])), len(c.own))
	}
	return err
}

// addEarlyPasses adds the passes of the packages that were initialized before this one.
//
//go:norace
func (c *counters) addEarlyPasses() {
	for block, passes := range c.own {
		c.shared[block] += uint32(passes)
	}
}

// count counts a pass, and reports whether a trap may wait at the block.
//
//go:norace
func (c *counters) count(block int) bool {
	c.shared[block]++
	return c.wanted[block]
}

// want says whether a trap waits at a block. If so, the code must report its next pass, however busy it is.
//
//go:norace
func (c *counters) want(block int, wanted bool) {
	c.wanted[block] = wanted
	if wanted && c.own[block] == MaxPasses {
		c.own[block]--
	}
}

// hasBlock reports whether the trap waits at a block.
func (t *Trap) hasBlock(block int) bool {
	return block/8 < len(t.Blocks) && t.Blocks[block/8]&(1<<(block%8)) != 0
}

// arm makes the blocks of a trap look for it. The caller holds the lock of the process.
func (c *counters) arm(t *setTrap) {
	if c.program != t.Program { // the numbers are those of another program's blocks
		t.Blocks = nil
		return
	}
	for block := range c.own {
		if t.hasBlock(block) {
			c.want(block, true)
		}
	}
}

// catch holds the calling goroutine if a trap waits at a block.
func (c *counters) catch(p *Process, block int) {
	p.mu.Lock()
	waiting := 0
	for _, t := range p.traps {
		if t.hasBlock(block) {
			waiting++
		}
	}
	c.want(block, waiting > 1)
	p.mu.Unlock()

	if t := p.take(func(t *setTrap) bool { return t.hasBlock(block) }); t != nil {
		t.hold(strconv.Itoa(block))
	}
}
