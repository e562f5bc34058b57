//go:build integration

package clock

import (
	"bufio"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// For each input line, program prints its monotonic and wall clocks in nanoseconds. If the line has a duration, it also
// sleeps for that long.
const program = `package main

import (
	"bufio"
	"fmt"
	"os"
	"time"
)

func main() {
	began := time.Now()
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		if d, err := time.ParseDuration(in.Text()); err == nil {
			time.Sleep(d)
		}
		fmt.Println(int64(time.Since(began)), time.Now().UnixNano())
	}
}
`

// asked is a running program with an adjustable clock.
type asked struct {
	t   *testing.T
	in  *os.File
	out *bufio.Reader
}

func (a asked) ask(sleep string) (mono, wall time.Duration) {
	_, err := a.in.WriteString(sleep + "\n")
	require.NoError(a.t, err)
	line, err := a.out.ReadString('\n')
	require.NoError(a.t, err)
	one, other, _ := strings.Cut(strings.TrimSpace(line), " ")
	m, err := strconv.ParseInt(one, 10, 64)
	require.NoError(a.t, err)
	w, err := strconv.ParseInt(other, 10, 64)
	require.NoError(a.t, err)
	return time.Duration(m), time.Duration(w)
}

// build compiles a program with an adjustable clock, using the test's own Go toolchain.
func build(t *testing.T, source string) (path string) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("clocks are bent on Linux")
	}
	root, err := exec.Command("go", "env", "GOROOT").Output()
	require.NoError(t, err)
	dir := t.TempDir()
	overlay, err := Overlay(strings.TrimSpace(string(root)), dir)
	require.NoError(t, err)
	require.NoError(t, os.Mkdir(filepath.Join(dir, "main"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "main", "main.go"), []byte(source), 0o644))
	path = filepath.Join(dir, "program")
	cmd := exec.Command("go", "build", "-overlay", overlay, "-o", path, filepath.Join(dir, "main", "main.go"))
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	output, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", output)
	return path
}

func start(t *testing.T, path, page string) asked {
	t.Helper()
	cmd := exec.Command(path)
	cmd.Env = append(os.Environ(), Env+"="+page)
	in, write, err := os.Pipe()
	require.NoError(t, err)
	read, out, err := os.Pipe()
	require.NoError(t, err)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, os.Stderr
	require.NoError(t, cmd.Start())
	require.NoError(t, in.Close())
	require.NoError(t, out.Close())
	t.Cleanup(func() {
		_ = write.Close()
		require.NoError(t, cmd.Wait())
		_ = read.Close()
	})
	return asked{t, write, bufio.NewReader(read)}
}

// reading is a program's clock values at some point between two host times.
type reading struct {
	mono, wall    time.Duration
	asked, answer time.Time
}

func (a asked) read(sleep string) (r reading) {
	r.asked = time.Now()
	r.mono, r.wall = a.ask(sleep)
	r.answer = time.Now()
	return r
}

// requireRate requires that both clocks of a program run at a rate. Host times bound the program's elapsed time,
// however late either process is scheduled. It keeps reading until the bounds are within 10% of each other.
func (a asked) requireRate(rate float64) {
	const slack = float64(time.Millisecond) // the wall clock is slewed, and read separately from the monotonic clock
	first := a.read("")
	for {
		a.ask("20ms")
		next := a.read("")
		least, most := rate*float64(next.asked.Sub(first.answer)), rate*float64(next.answer.Sub(first.asked))
		for _, counted := range []time.Duration{next.mono - first.mono, next.wall - first.wall} {
			require.GreaterOrEqual(a.t, float64(counted), least-slack)
			require.LessOrEqual(a.t, float64(counted), most+slack)
		}
		if least > 50*slack && most < 1.1*least {
			return
		}
	}
}

// requireAhead requires that a program's wall clock is d ahead, allowing for drift at the given rate.
func (a asked) requireAhead(d time.Duration, since time.Time, rate float64) {
	r := a.read("")
	drift := time.Duration(math.Abs(rate-1)*float64(r.answer.Sub(since))) + time.Millisecond
	require.WithinRange(a.t, time.Unix(0, int64(r.wall)), r.asked.Add(d-drift), r.answer.Add(d+drift))
}

// A program's clocks and timers follow the settings in its shared page.
func TestProgramFollowsClockPage(t *testing.T) {
	path := build(t, program)
	page := filepath.Join(t.TempDir(), "page")
	c, err := Create(page)
	require.NoError(t, err)
	for _, s := range []Setting{{Rate: 1}, {Rate: 4}, {Rate: 0.25, Ahead: -time.Hour}} {
		t.Run(fmt.Sprint("started at rate ", s.Rate), func(t *testing.T) {
			since := time.Now()
			require.NoError(t, c.Set(s))
			require.False(t, c.Seen(), "no program is running") // a running Go program may read the clock at any time
			started := time.Now()
			p := start(t, path, page)
			first := p.read("")
			require.True(t, c.Seen())
			require.GreaterOrEqual(t, first.mono, time.Duration(0))
			require.LessOrEqual(t, float64(first.mono), s.Rate*float64(first.answer.Sub(started)), "it begins at 0")
			p.requireRate(s.Rate)
			p.requireAhead(s.Ahead, since, s.Rate)
		})
	}
	t.Run("changed while it runs", func(t *testing.T) {
		p := start(t, path, page)
		for _, s := range []Setting{{Rate: 4}, {Rate: 0.25, Ahead: -time.Hour}, {Rate: 1}} {
			before := p.read("")
			require.NoError(t, c.Set(s))
			require.GreaterOrEqual(t, p.read("").mono, before.mono, "a monotonic clock never goes back")
			require.True(t, c.Seen())
			p.requireRate(s.Rate)
			p.requireAhead(s.Ahead, before.asked, s.Rate)
		}
	})
	t.Run("timers", func(t *testing.T) {
		p := start(t, path, page)
		require.NoError(t, c.Set(Setting{Rate: 0.25}))
		slow := p.read("20ms")
		require.GreaterOrEqual(t, slow.answer.Sub(slow.asked), 80*time.Millisecond)
		require.NoError(t, c.Set(Setting{Rate: MostRate}))
		fast := p.read("10s")
		require.GreaterOrEqual(t, fast.answer.Sub(fast.asked), time.Second)
		require.Less(t, fast.answer.Sub(fast.asked), 10*time.Second, "the timer ran by the machine's clock")
	})
}

// soaked exercises the garbage collector and timers, then exits. It panics if a clock goes backwards.
const soaked = `package main

import (
	"runtime"
	"sync"
	"time"
)

func main() {
	began := time.Now()
	var wait sync.WaitGroup
	for i := range 50 {
		wait.Go(func() {
			last := time.Duration(0)
			for n := 0; n < 300; n++ {
				time.Sleep(time.Duration(i*20) * time.Microsecond)
				now := time.Since(began)
				if now < last {
					panic("back in time")
				}
				last = now
				_ = make([]byte, 100_000)
				if n%50 == 0 {
					runtime.GC()
				}
			}
		})
	}
	wait.Wait()
}
`

// The garbage collector and the scheduler tolerate a constantly changing clock.
func TestRuntimeToleratesClockChanges(t *testing.T) {
	path := build(t, soaked)
	page := filepath.Join(t.TempDir(), "page")
	c, err := Create(page)
	require.NoError(t, err)
	cmd := exec.Command(path)
	cmd.Env = append(os.Environ(), Env+"="+page)
	ended := make(chan error, 1)
	go func() {
		output, err := cmd.CombinedOutput()
		t.Logf("%s", output)
		ended <- err
	}()
	for i := 0; ; i++ {
		select {
		case err := <-ended:
			require.NoError(t, err)
			require.Greater(t, i, 10, "it was to change while the program ran")
			return
		case <-time.After(2 * time.Millisecond):
			require.NoError(t, c.Set(Setting{Rate: []float64{MostRate, 0.5, LeastRate, 2}[i%4]}))
		}
	}
}
