package cmdline

import (
	"context"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyASecondRequestExitsAtOnce(t *testing.T) {
	for name, c := range map[string]struct {
		first, second os.Signal
		apart         time.Duration
		exits         bool
	}{
		"timeout":                      {syscall.SIGTERM, syscall.SIGTERM, 0, false},
		"timeout -s INT, busy machine": {os.Interrupt, os.Interrupt, 150 * time.Millisecond, false},
		"Ctrl-C twice":                 {os.Interrupt, os.Interrupt, 300 * time.Millisecond, true},
		"Ctrl-C and kill":              {os.Interrupt, syscall.SIGTERM, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				stopped, stop := context.WithCancel(t.Context())
				exited, exit := context.WithCancel(t.Context())
				interrupts := make(chan os.Signal)
				defer close(interrupts)
				go func() {
					awaitSecondRequest(interrupts, stop)
					exit()
				}()

				interrupts <- c.first
				<-stopped.Done()
				time.Sleep(c.apart)
				interrupts <- c.second
				synctest.Wait()
				require.Equal(t, c.exits, exited.Err() != nil)
			})
		})
	}
}
