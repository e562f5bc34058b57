package clients

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestQuestionsThatNoClientTakes(t *testing.T) {
	const patience, grace = 30 * time.Second, 2 * time.Second
	synctest.Test(t, func(t *testing.T) {
		failed := &question{group: &clientGroup{}, f: "put", node: "n3"}
		unasked := &question{group: &clientGroup{}, f: "get", node: "n3", due: time.Now()}
		pr := &probe{open: []*question{failed, unasked}}
		pr.settle(failed, time.Now(), context.DeadlineExceeded, nil)

		time.Sleep(2 * grace)
		_, over := pr.outcome(patience, grace)
		require.False(t, over, "a client may yet repeat the put")
		require.Equal(t, 1, pr.unasked)

		time.Sleep(patience)
		unanswered, over := pr.outcome(patience, grace)
		require.True(t, over)
		require.Len(t, unanswered, 1)
		require.Equal(t, "put", unanswered[0].F)
	})
}
