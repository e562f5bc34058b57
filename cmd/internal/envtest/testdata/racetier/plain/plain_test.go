package plain

import (
	"sync"
	"testing"
)

func TestRaceInRealTime(*testing.T) {
	var group sync.WaitGroup
	count := 0
	group.Go(func() { count++ })
	count++
	group.Wait()
}
