//go:build !unix

package programs

import "context"

// lock does nothing: servers are built only on Unix.
func lock(context.Context, string) (unlock func(), err error) { return func() {}, nil }
