package harness

import (
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/secret"
)

// launches returns how the members were started. It returns nothing if a user's configuration file went into their
// command lines, or if sunder did not start them.
func (r *runner) launches(about history.Test) (all []history.Launch) {
	if about.Attached || len(about.Settings) > 0 {
		return nil
	}
	for _, name := range about.Nodes {
		spec := r.test.Target.Spec(r.cluster.Placement(name))
		if spec.Self || len(spec.Command) == 0 {
			return nil
		}
		all = append(all, history.Launch{
			Node:    name,
			Command: append(spec.Command[:1:1], masked(spec.Command[1:])...),
			Env:     masked(spec.Env),
			Files:   slices.Sorted(maps.Keys(spec.Files)),
		})
	}
	return all
}

// masked returns some texts without their secrets.
func masked(texts []string) (all []string) {
	for _, text := range texts {
		all = append(all, secret.Mask(text))
	}
	return all
}
