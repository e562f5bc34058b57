package sunder

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
)

func TestOnlyNeverServed(t *testing.T) {
	launch, cleanUp := harness.NeverServedError{Err: errors.New("no leader")}, errors.New("a container cannot be removed")
	for _, c := range []struct {
		err  error
		want bool
	}{
		{nil, false},
		{cleanUp, false},
		{errors.Join(errors.Join(fmt.Errorf("%w; its status", launch), nil)), true},
		{errors.Join(errors.Join(launch), cleanUp), false},
	} {
		require.Equal(t, c.want, onlyNeverServed(c.err), c.err)
	}
}
