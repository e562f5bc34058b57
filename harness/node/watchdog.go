package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
)

// WatchdogEnv names the environment variable that contains the file descriptor of a pipe from the controller. A node
// reads from the pipe until it is closed, which means that the controller has died and the node must exit too.
const WatchdogEnv = "SUNDER_WATCHDOG_FD"

// Watchdog returns a context that ends when the controller that started this process dies, for whatever reason. If no
// controller started it, Watchdog returns ctx.
func Watchdog(ctx context.Context) (context.Context, error) {
	number := os.Getenv(WatchdogEnv)
	if number == "" {
		return ctx, nil
	}
	fd, err := strconv.Atoi(number)
	if err != nil {
		return nil, fmt.Errorf("%s=%q is not a number", WatchdogEnv, number)
	}
	pipe := os.NewFile(uintptr(fd), "watchdog")
	if pipe == nil {
		return nil, fmt.Errorf("%s=%d: no such descriptor", WatchdogEnv, fd)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		_, err := io.Copy(io.Discard, pipe)
		cancel(errors.Join(errors.New("the controller is gone"), err))
	}()
	return ctx, nil
}
