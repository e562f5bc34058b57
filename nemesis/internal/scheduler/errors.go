package scheduler

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// singleErrors returns the families and variants of the errors that [oneError] can inject.
func (c Catalogue) singleErrors(v fault.View) (errors [][2]string) {
	if c.supports(v, "disk-error") {
		for _, how := range []node.DiskError{node.OneSyncFails, node.OneWriteFails, node.FullOnce, node.ShortWrite} {
			errors = append(errors, [2]string{"disk-error", string(how)})
		}
	}
	if c.supports(v, "reset") && !alone(v) {
		errors = append(errors, [2]string{"reset", ""})
	}
	return errors
}

// chooseError returns one of them for some nodes, if there is any.
func (c Catalogue) chooseError(r *rand.Rand, v fault.View, nodes []string) (family, variant string, ok bool) {
	errors := c.singleErrors(v)
	hitsFollower := len(selector.Without(nodes, v.Leaders)) > 0
	if hitsFollower && slices.Contains(v.Avoid, history.FollowerDiskErrors) {
		errors = slices.DeleteFunc(errors, func(e [2]string) bool { return e[0] == "disk-error" })
	}
	if len(errors) == 0 {
		return "", "", false
	}
	chosen := random.OneOf(r, errors...)
	return chosen[0], chosen[1], true
}
