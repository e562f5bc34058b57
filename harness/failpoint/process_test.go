package failpoint

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A trap catches one goroutine at one of its failpoints, and only after that failpoint's delay.
func TestTrapCatchesOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := Serve()
		early, late, other := p.Add(Point{Name: "early"}), p.Add(Point{Name: "late"}), p.Add(Point{Name: "other"})
		held := func(s *Site) time.Duration {
			began := time.Now()
			require.False(t, s.Reach())
			return time.Since(began)
		}
		trap := p.set(Trap{After: map[string]time.Duration{"early": 0, "late": time.Second}, Stall: time.Minute})
		close(trap.told)
		require.Zero(t, held(other))
		require.Zero(t, held(late))
		<-time.After(time.Second)
		require.Equal(t, time.Minute, held(late))
		require.Equal(t, "late", <-trap.caught)
		require.Zero(t, held(early))
		require.Zero(t, held(late))
	})
}

func reachInApplyEntry(s *Site) bool { return s.Reach() }

func TestTrapPrefersACaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := Serve()
		shared := p.Add(Point{Name: "shared"})
		trap := Trap{After: map[string]time.Duration{"shared": 0}, Inside: "apply", InsideFor: time.Second, Fail: true}
		close(p.set(trap).told)
		require.False(t, shared.Reach())
		require.True(t, reachInApplyEntry(shared))

		close(p.set(trap).told)
		<-time.After(time.Second)
		require.True(t, shared.Reach(), "that caller may never come")
	})
}

func TestPassesAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := Serve()
		often := p.Add(Point{Name: "often"})
		p.Add(Point{Name: "never", CanFail: true})
		for range 50 {
			often.Reach()
		}
		<-time.After(10 * time.Second)
		require.Equal(t, []Point{{Name: "never", CanFail: true}, {Name: "often", Rate: 5}}, p.points())
	})
}

func BenchmarkReach(b *testing.B) {
	s := Serve().Add(Point{Name: "a"})
	for b.Loop() {
		s.Reach()
	}
}
