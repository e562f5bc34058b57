package clients

import (
	"context"
	"fmt"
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

func TestANewQuestionWaitsForTheClientAtItsMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group, pool := &clientGroup{}, &Pool{}
		pool.Roam = true
		clientAt := func(node string) *worker { return &worker{pool: pool, group: group, node: node} }
		pr := &probe{}
		for _, f := range []string{"put", "get", "cas"} {
			pr.open = append(pr.open, &question{group: group, f: f, node: "n1", due: time.Now()})
		}

		require.NotNil(t, pr.take(clientAt("n2")), "someone must dial")
		require.Nil(t, pr.take(clientAt("n3")))
		require.NotNil(t, pr.take(clientAt("n1")), "it needs no new connection")

		time.Sleep(probeQueue)
		require.NotNil(t, pr.take(clientAt("n3")), "the calls at n1 may hang")
	})
}

type recoversWithin time.Duration

func (recoversWithin) Error() string                   { return "not yet" }
func (r recoversWithin) RecoversWithin() time.Duration { return time.Duration(r) }

// A put at n1 gets the error once, and a get keeps timing out.
func TestATransientErrorExtendsThePatienceForItsMember(t *testing.T) {
	const patience, grace = 30 * time.Second, 2 * time.Second
	for name, tt := range map[string]struct {
		err   recoversWithin
		stuck string
		want  time.Duration
	}{
		"that member":       {recoversWithin(time.Minute), "n1", time.Minute},
		"another member":    {recoversWithin(time.Minute), "n2", patience},
		"an ordinary error": {0, "n1", patience},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				put := &question{group: &clientGroup{}, f: "put", node: "n1"}
				get := &question{group: &clientGroup{}, f: "get", node: tt.stuck}
				pr := &probe{open: []*question{put, get}}
				began := time.Now()
				pr.settle(put, began, fmt.Errorf("put: %w", tt.err), nil)

				for {
					pr.settle(get, time.Now(), context.DeadlineExceeded, nil)
					if _, over := pr.outcome(patience, grace); over {
						break
					}
					time.Sleep(time.Second)
				}
				require.Equal(t, tt.want, time.Since(began))
			})
		})
	}
}
