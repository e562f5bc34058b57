package failpoint

// This file is compiled into servers under test, by whichever Go they ask for. It stands alone, and imports only the
// standard library.

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Env is the environment variable that has the address at which a process serves its failpoints.
const Env = "SUNDER_FAILPOINTS"

// Point describes a failpoint of a process.
type Point struct {
	// Name is chosen by the server's authors, or generated from a function and a statement: "wal.WAL.Save~w.mu.Lock".
	Name string `json:"name"`
	// Numbered is another name of a generated failpoint, by its position in the function: "wal.WAL.Save.1". Earlier
	// releases had only those. After an edit of the function, it may mean another statement.
	Numbered string `json:"numbered,omitempty"`
	// Source is its file and line, such as "go.etcd.io/bbolt/tx.go:230", if the program knows them.
	Source string `json:"source,omitempty"`
	// Rate is how often a second the process has passed it, on average since it started.
	Rate float64 `json:"rate,omitempty"`
	// CanFail says that the code at this place can be made to return an error.
	CanFail bool `json:"can_fail,omitempty"`
	// Wakes says that a goroutine has just been woken here by a message or a timer, and has not acted on it yet.
	Wakes bool `json:"wakes,omitempty"`
	// Syncs says that the goroutine is about to sync a file.
	Syncs bool `json:"syncs,omitempty"`
	// Own says that the place is in the server's own module or in another local one, and not in a library.
	Own bool `json:"own,omitempty"`
}

func (p Point) oldestName() string {
	if p.Numbered != "" {
		return p.Numbered
	}
	return p.Name
}

// Trap catches the first goroutine that reaches any of some failpoints, and no other.
type Trap struct {
	// After has the failpoints by either name, each with the time after which it begins to catch.
	After map[string]time.Duration `json:"after_ns"`
	// Inside is a word in lower case, or several with "|" between them. For the first InsideFor, the trap catches only
	// a goroutine that has a function with such a word in its name on its stack. Many callers share a failpoint, so its
	// name cannot select them.
	Inside    string        `json:"inside,omitempty"`
	InsideFor time.Duration `json:"inside_for_ns,omitempty"`
	// Blocks has a bit for each block of Program, as in [Profile], the lowest bit of a byte first. The trap also catches
	// at those that are set, and reports the block's number in place of a name.
	Program string `json:"program,omitempty"`
	Blocks  []byte `json:"blocks,omitempty"`
	// Stall is how long the goroutine is held. The rest of the process continues.
	Stall time.Duration `json:"stall_ns,omitempty"`
	// Hold holds the goroutine for as long as the trap is set, before Stall begins.
	Hold bool `json:"hold,omitempty"`
	// Fail makes the code return an error, if it can.
	Fail bool `json:"fail,omitempty"`
}

// Process has the failpoints of a process, and serves them to a [Client].
type Process struct {
	started time.Time
	armed   atomic.Bool // there are traps; without any, a failpoint takes no lock

	mu    sync.Mutex
	sites []*Site
	traps []*setTrap
	// armBlocks makes the blocks of a trap look for it. It is nil in a program without counters.
	armBlocks func(*setTrap)
}

// setTrap is a trap that has caught nothing yet.
type setTrap struct {
	Trap
	since  time.Time
	filter *stackFilter
	caught chan string   // has room for the name of the failpoint
	told   chan struct{} // closed once the client knows that name, or is gone; with Hold, only when it is gone
}

// Serve returns a process without failpoints. If [Env] is set, it is served there for as long as the program runs.
func Serve() *Process {
	p := &Process{started: time.Now()}
	if addr := os.Getenv(Env); addr != "" {
		go func() { fmt.Fprintln(os.Stderr, "sunder: serve failpoints:", p.serve(addr)) }()
	}
	return p
}

// serve serves the failpoints at a TCP address, or at a Unix socket if addr is a path.
func (p *Process) serve(addr string) error {
	if !filepath.IsAbs(addr) {
		return http.ListenAndServe(addr, p)
	}

	// The address of a socket has only about 100 bytes, so it names the directory by a descriptor.
	dir, err := os.Open(filepath.Dir(addr))
	if err != nil {
		return err
	}
	defer dir.Close()
	_ = os.Remove(addr) // a killed process may have left it
	path := fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(addr))
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return err
	}
	return http.Serve(l, p)
}

// Site is a failpoint in the code.
type Site struct {
	process *Process
	point   Point
	passed  atomic.Uint64
}

// Add adds a failpoint.
func (p *Process) Add(point Point) *Site {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &Site{process: p, point: point}
	p.sites = append(p.sites, s)
	return s
}

// Reach is what the code calls at the failpoint. It reports whether the code is to return an error.
func (s *Site) Reach() (fail bool) {
	s.passed.Add(1)
	if !s.process.armed.Load() {
		return false
	}
	var name string // as the trap has it
	t := s.process.take(func(t *setTrap) bool {
		name = s.point.Name
		if _, ok := t.After[name]; !ok {
			name = s.point.oldestName()
		}
		after, ok := t.After[name]
		age := time.Since(t.since)
		return ok && age >= after && (age >= t.InsideFor || t.filter.matchesCaller())
	})
	if t == nil {
		return false
	}
	t.hold(name)
	return t.Fail
}

// hold reports where the trap has caught the calling goroutine, and returns when that may resume.
func (t *setTrap) hold(name string) {
	t.caught <- name
	<-t.told // an error may end the process at once
	time.Sleep(t.Stall)
}

// stackFilter recognizes the goroutines that a [Trap].Inside describes.
type stackFilter struct {
	inside string
	// known has the result for each program counter. Looking up names at every pass would slow a busy server down.
	known sync.Map
}

// matchesCaller reports whether one of the nearest 64 callers has one of the words in its name.
func (f *stackFilter) matchesCaller() bool {
	var callers [64]uintptr
	for _, pc := range callers[:runtime.Callers(2, callers[:])] {
		found, ok := f.known.Load(pc)
		if !ok {
			found = f.matches(pc)
			f.known.Store(pc, found)
		}
		if found.(bool) {
			return true
		}
	}
	return false
}

// matches looks at one frame. Callers gives an inlined function a program counter of its own.
func (f *stackFilter) matches(pc uintptr) bool {
	frame, _ := runtime.CallersFrames([]uintptr{pc}).Next()
	name := strings.ToLower(frame.Function)
	return slices.ContainsFunc(strings.Split(f.inside, "|"), func(word string) bool {
		return strings.Contains(name, word)
	})
}

// set sets a trap.
func (p *Process) set(trap Trap) *setTrap {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := &setTrap{Trap: trap, since: time.Now(), caught: make(chan string, 1), told: make(chan struct{})}
	t.filter = &stackFilter{inside: trap.Inside}
	if p.armBlocks != nil {
		p.armBlocks(t)
	}
	p.traps = append(p.traps, t)
	p.armed.Store(true)
	return t
}

// take removes the first trap that matches, and returns it; nil if none does.
func (p *Process) take(matches func(*setTrap) bool) *setTrap {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.traps, matches)
	if i < 0 {
		return nil
	}
	t := p.traps[i]
	p.traps = slices.Delete(p.traps, i, i+1)
	p.armed.Store(len(p.traps) > 0)
	return t
}

// points returns all failpoints. Seeds choose from this list, so its order must not change.
func (p *Process) points() []Point {
	p.mu.Lock()
	defer p.mu.Unlock()
	age := max(time.Since(p.started), time.Second).Seconds()
	points := make([]Point, len(p.sites))
	for i, s := range p.sites {
		points[i] = s.point
		points[i].Rate = float64(s.passed.Load()) / age
	}
	slices.SortFunc(points, func(a, b Point) int { return strings.Compare(a.oldestName(), b.oldestName()) })
	return points
}

// stacksPath is where a process serves the stacks of its goroutines, in the format of a panic.
const stacksPath = "/stacks"

// maxAnswerBytes limits the size of an answer.
const maxAnswerBytes = 16 << 20

// ServeHTTP answers a GET with the failpoints or the stacks. A POST sets a [Trap]: the header of the answer says that
// it is set, and the body where it has caught something. A trap lasts as long as its connection, so none is ever left
// behind.
func (p *Process) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == stacksPath {
		text := make([]byte, maxAnswerBytes)
		_, _ = w.Write(text[:runtime.Stack(text, true)]) // the client notices
		return
	}
	if r.Method == http.MethodGet {
		_ = json.NewEncoder(w).Encode(p.points()) // the client notices
		return
	}
	var trap Trap
	if err := json.NewDecoder(r.Body).Decode(&trap); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	t := p.set(trap)
	defer close(t.told)
	answer := http.NewResponseController(w)
	_ = answer.Flush() // if the client is gone, the context says so
	select {
	case name := <-t.caught:
		_ = json.NewEncoder(w).Encode(name) // the client notices
		_ = answer.Flush()
		if trap.Hold {
			<-r.Context().Done()
		}
	case <-r.Context().Done():
		p.take(func(other *setTrap) bool { return other == t })
	}
}
