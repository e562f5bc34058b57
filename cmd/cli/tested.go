package cli

import (
	"context"
	"io"
)

// tested returns the facts that the arguments of a run do not show, such as the server's version and the content of
// files. They do not depend on the seed. It reads whole programs and source trees, so call it only once for runs that
// differ in nothing else.
func (a app) tested(ctx context.Context, args []string, say io.Writer) (map[string]string, error) {
	f := &runFlags{app: a}
	if err := f.newRun(f).ParseFlags(args); err != nil {
		return nil, err
	}
	return f.spec.Tested(ctx, say)
}
