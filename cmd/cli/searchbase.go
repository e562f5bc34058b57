package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/coverage"
	"github.com/sunder-dev/sunder/cmd/internal/revision"
	"github.com/sunder-dev/sunder/cmd/internal/search"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/prose"
)

// checkBase returns an error if the runs of a base would use a program of the changed tree, and so show its bugs too.
func (f *searchFlags) checkBase(args []string) error {
	if f.base == "" {
		return nil
	}
	p, err := f.planOf(args)
	if err != nil {
		return err
	}
	for _, tool := range p.Config.Tools {
		if tool.Checkout != nil {
			err = fmt.Errorf("--base would use the %s of your tree too, and hide its bugs; remove it or --restore", tool.Name)
		}
	}
	return errors.Join(err, targetset.Close(p.Test.Target))
}

// readBase takes a snapshot of the revision or directory that --base names, and compares it with the source under test.
func (f *searchFlags) readBase(
	ctx context.Context, source *spec.Source, args []string, say io.Writer,
) (_ *search.Base, err error) {
	switch {
	case f.base == "":
		return nil, errors.New("name a revision, such as origin/main")
	case source == nil:
		return nil, errors.New("it needs --source, or a target file with the field build")
	}
	scratch, err := os.MkdirTemp("", "sunder-base-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	var dir string
	if filepath.IsAbs(f.base) || strings.HasPrefix(f.base, ".") { // git allows neither in a name
		dir, err = filepath.Abs(f.base)
	} else {
		dir, err = revision.Export(ctx, source.Dir, f.base, scratch)
	}
	if err != nil {
		return nil, err
	}
	before, err := source.In(dir)
	if err != nil {
		return nil, err
	}
	base := &search.Base{Name: f.base}
	if base.Pin, err = before.Pin(ctx, say); err != nil {
		return nil, fmt.Errorf("%w\nIf the base needs files that are not in git, check it out and name its directory", err)
	}
	changed, err := source.Recipe.ChangedFiles(before.Recipe.Checkout)
	if err != nil {
		return nil, err
	}
	base.Change = coverage.NewChange(changed)
	if base.Changed, err = source.Recipe.ChangedFailpoints(before.Recipe.Checkout); err != nil {
		return nil, err
	}
	base.Prepare = func(ctx context.Context) error {
		return f.prepare(ctx, slices.Concat(args, base.Pin), io.Discard) // its messages would name the tree under test
	}
	fmt.Fprintf(say, "The server differs from %s in %s, with %s.\n",
		f.base, prose.Count(len(changed), "Go file"), prose.Count(len(base.Changed), "failpoint"))
	return base, nil
}
