package sunder_test

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestALongNemesisFitsIntoADirectoryName(t *testing.T) {
	test := harness.Test{Seed: math.MaxUint64, About: history.Test{Nemesis: strings.Repeat("kill+", 100)}}
	dir, err := sunder.NewDir(t.TempDir(), test)
	require.NoError(t, err)
	require.True(t, strings.HasSuffix(dir, "-18446744073709551615"), dir)
}
