package bubble

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// With several threads, this test crashes the race detector of Go 1.26 in most runs.
func TestExpiredTimers(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		var group sync.WaitGroup
		for range 8 {
			group.Go(func() {
				for range 5000 {
					<-time.After(0)
				}
			})
		}
		group.Wait()
	})
}

func TestRaceInABubble(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		var group sync.WaitGroup
		count := 0
		group.Go(func() { count++ })
		count++
		group.Wait()
	})
}
