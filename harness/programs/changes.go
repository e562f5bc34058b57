package programs

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"slices"
)

// ChangedFailpoints returns the names of the failpoints in the files that differ between the recipe's [Checkout] and
// another. It compares only modules that are in both working trees, and fails if the trees share a package.
func (r Recipe) ChangedFailpoints(base *Checkout) (names []string, err error) {
	r, now, err := r.resolved()
	if err != nil {
		return nil, err
	}
	before, err := base.snapshot()
	if err != nil {
		return nil, err
	}
	for _, dir := range r.Checkout.read {
		if slices.Contains(base.read, dir) {
			return nil, fmt.Errorf("the base is built from %s too, so a change there would go unnoticed; it needs its own copy",
				dir)
		}
	}
	for _, p := range now.Packages {
		if !r.hasPointsIn(p) || slices.Contains(before.Modules, p.Module) && !slices.Contains(before.Copied, p.Module) {
			continue
		}
		files, _, err := r.rewritten(now.path("."), p)
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			old, _ := os.ReadFile(p.copied(before.path("."), path.Base(f.name))) // the file may be new
			if bytes.Equal(old, f.text) {
				continue
			}
			for _, point := range f.points {
				names = append(names, point.Name)
			}
		}
	}
	return names, nil
}
