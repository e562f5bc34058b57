package scheduler

import (
	"math/rand/v2"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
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

// chooseError returns one of them, if there is any.
func (c Catalogue) chooseError(r *rand.Rand, v fault.View) (family, variant string, ok bool) {
	errors := c.singleErrors(v)
	if len(errors) == 0 {
		return "", "", false
	}
	chosen := random.OneOf(r, errors...)
	return chosen[0], chosen[1], true
}
