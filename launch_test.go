package sunder

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

type unserved struct{ error }

func (unserved) NeverServed() {}

func TestOnlyNeverServed(t *testing.T) {
	launch, cleanUp := unserved{errors.New("no leader")}, errors.New("a container cannot be removed")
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
