package programs

import (
	"cmp"
	"debug/buildinfo"
	"fmt"
)

// Libraries is [Checkout.Libraries] for a Go program that is already built.
func Libraries(program string) (map[string]string, error) {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return nil, fmt.Errorf("list the libraries of a program: %w", err)
	}
	releases := map[string]string{}
	for _, m := range info.Deps {
		switch used := cmp.Or(m.Replace, m); used.Path {
		case m.Path:
			releases[m.Path] = used.Version
		case "./" + copyDir(m.Path): // the copy to which a build has added failpoints
			releases[m.Path] = m.Version
		}
	}
	return releases, nil
}
