//go:build !linux

package nodeagent

import (
	"context"
	"errors"
)

// ServeContainer fails on this system.
func ServeContainer(context.Context) error { return errors.New("an agent needs Linux") }
