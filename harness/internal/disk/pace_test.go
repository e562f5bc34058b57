package disk

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPace()
		var dying atomic.Bool
		began := time.Now()
		require.NoError(t, p.wait(dying.Load))
		require.Zero(t, time.Since(began))

		felt := p.set(time.Second)
		require.NoError(t, p.wait(dying.Load))
		require.Equal(t, time.Second, time.Since(began))
		<-felt

		p.set(time.Hour)
		done := make(chan error)
		go func() { done <- p.wait(dying.Load) }()
		synctest.Wait()
		p.set(0)
		require.NoError(t, <-done, "who waits need not any more")

		p.set(time.Hour)
		go func() { done <- p.wait(dying.Load) }()
		synctest.Wait()
		dying.Store(true)
		require.ErrorIs(t, <-done, errDying)
		require.Equal(t, time.Second+killCheckInterval, time.Since(began))
	})
}
