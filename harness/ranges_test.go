package harness

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/workload"
)

type numberedKeys struct {
	workload.Workload
	second bool
}

func (w *numberedKeys) UseSecondRange() { w.second = true }

func TestWorkloadsOfTransactionsUseDifferentKeys(t *testing.T) {
	lists, registers := &numberedKeys{}, &numberedKeys{}
	test := Test{Workloads: []workload.Named{{Name: "append", Workload: lists}, {Name: "wr", Workload: registers}}}
	test.fittedWorkloads()
	require.False(t, lists.second)
	require.True(t, registers.second)
}
