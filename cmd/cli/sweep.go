package cli

import (
	"context"
	"errors"
	"fmt"
)

// sweep removes what the killed run in a directory has left outside it, such as containers. The directory need not
// exist any more.
func (a app) sweep(ctx context.Context, runDir string) error {
	var errs []error
	for _, name := range sorted(a.Fleets) {
		clean := a.Fleets[name].CleanRun
		if clean == nil {
			continue
		}
		if err := clean(ctx, runDir); err != nil {
			errs = append(errs, fmt.Errorf("fleet %s: %w", name, err))
		}
	}
	return errors.Join(errs...)
}
