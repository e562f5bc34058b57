package serial

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// crowd returns serializable transactions of blind writes on some keys, of which about clients are open at once. If
// stale is set, some read-only transactions are reported long after they ran.
func crowd(n, keys, clients int, stale bool) (txns []txnSpec) {
	r := rand.New(rand.NewPCG(uint64(n), uint64(clients)))
	held := make([]string, keys)
	for i := range n {
		var ops []string
		late := stale && r.IntN(20) == 0
		for j := range 1 + r.IntN(4) {
			key := r.IntN(len(held))
			if late || r.IntN(2) == 0 {
				ops = append(ops, fmt.Sprintf("g %d%s", 10+key, held[key]))
				continue
			}
			held[key] = fmt.Sprint(" ", 4*i+j+1)
			ops = append(ops, fmt.Sprintf("w %d%s", 10+key, held[key]))
		}
		at := clients + i
		if late {
			at += 3 * clients
		}
		txns = append(txns, done(strings.Join(ops, ", "), at-r.IntN(clients), at+1+r.IntN(clients)))
	}
	return txns
}

func TestCrowdsAreDecided(t *testing.T) {
	const n = 3000
	var planted []txnSpec // they have no order, but no single cycle shows it
	for _, ops := range []string{
		"w 1 1, w 3 1", "w 1 2, w 4 1", "w 2 1, w 5 1", "w 2 2, w 6 1",
		"g 1 1, g 5 1, g 6 1", "g 1 2, g 5 1, g 6 1", "g 2 1, g 3 1, g 4 1", "g 2 2, g 3 1, g 4 1",
	} {
		planted = append(planted, done(ops, n-100, n-90))
	}
	t.Run("beside a hard part", func(t *testing.T) {
		txns, err := Load(t.Context(), historyOf(t, append(crowd(n, 200, 200, true), planted...)...), Options{Model: Serializable})
		require.NoError(t, err)
		f, err := Check(t.Context(), txns)
		require.NoError(t, err)
		require.Len(t, f.Txns, len(planted))
	})
	for _, size := range []struct{ keys, clients int }{{8, 10}, {3, 200}, {30, 50}, {30, 200}, {100, 50}} {
		for _, model := range []Model{SnapshotIsolation, Serializable, StrongSnapshotIsolation, StrictSerializable} {
			t.Run(fmt.Sprint(model, size), func(t *testing.T) {
				check := func(all []txnSpec) *Finding {
					txns, err := Load(t.Context(), historyOf(t, all...), Options{Model: model})
					require.NoError(t, err)
					f, err := Check(t.Context(), txns)
					require.NoError(t, err)
					require.Zero(t, txns.Loose())
					return f
				}
				legal := crowd(n, size.keys, size.clients, model.definition().level.ordering != realTimeOrder)
				require.Nil(t, check(legal))
				f := check(append(legal, planted...))
				require.NotNil(t, f)
				require.Len(t, f.Txns, len(planted))
			})
		}
	}
}
