// Package images forwards to [programs], its new location.
//
// Deprecated: Use package harness/programs.
package images

import (
	"context"
	"io"

	"github.com/sunder-dev/sunder/harness/programs"
)

// Recipe is [programs.Recipe].
type Recipe = programs.Recipe

// Build calls [programs.Build].
func Build(ctx context.Context, r Recipe, arch, dir string, progress io.Writer) (program string, err error) {
	return programs.Build(ctx, r, arch, dir, progress)
}

// Self calls [programs.Self].
func Self(ctx context.Context, arch, dir string, progress io.Writer) (program, digest string, err error) {
	return programs.Self(ctx, arch, dir, progress)
}
