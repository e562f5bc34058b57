package attach

import (
	"context"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

type gapLog struct {
	io.Writer
	missed func(expected bool)
}

func (l gapLog) Missed(_ string, expected bool) { l.missed(expected) }

func TestAFailingCommandForLogsLeavesAGap(t *testing.T) {
	m, f := opened(t, "")
	isExpected := func() (expected bool) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		f.nodes[0].follow(ctx, []string{"false"}, gapLog{io.Discard, func(e bool) {
			expected = e
			cancel()
		}})
		return expected
	}
	require.False(t, isExpected(), "the member serves")

	m.report("c1", 2)
	defer m.report("c1", 3)
	require.True(t, isExpected(), "the member is faulty")
}
