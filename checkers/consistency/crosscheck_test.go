package consistency

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestCrossCheck(t *testing.T) {
	var crowd []checktest.Call // indeterminate writes, half of which are read in reverse order
	for i := 1; i <= 100; i++ {
		crowd = append(crowd, checktest.Indeterminate(checktest.Write("k", i, i, 200)))
		if i%2 == 0 {
			crowd = append(crowd, checktest.Read("k", strconv.Itoa(i), 1000-2*i, 1001-2*i))
		}
	}
	plain := []checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Read("k", "1", 2, 3)}

	for _, tt := range []struct {
		name    string
		calls   []checktest.Call
		options checking.Options
		want    *checking.CrossCheck
	}{
		{"not asked", plain, checking.Options{}, nil},
		{"live pass", plain, checking.Options{CrossCheck: true, Live: true}, nil},
		{"easy", plain, checking.Options{CrossCheck: true}, &checking.CrossCheck{Keys: 1, Confirmed: 1}},
		{"hard", crowd, checking.Options{CrossCheck: true}, &checking.CrossCheck{Keys: 1, Confirmed: 1, Hinted: 1}},
		{"out of budget", plain, checking.Options{CrossCheck: true, Memory: 1}, &checking.CrossCheck{Keys: 1}},
	} {
		r := linear{Options: tt.options.WithDefaults()}.Check(t.Context(), checktest.HistoryOf(t, tt.calls...))
		require.Equal(t, checking.Valid, r.Verdict, tt.name)
		require.Equal(t, tt.want, r.Porcupine, tt.name)
	}
}

func TestCrossCheckContradictsAWrongEngine(t *testing.T) {
	h := checktest.HistoryOf(t,
		checktest.Write("k", 1, 0, 1), checktest.Write("k", 2, 2, 3), checktest.Read("k", "1", 4, 5))
	keys, err := registers(h, nil, "")
	require.NoError(t, err)
	w := newWitness(h, history.Value{})
	l := linear{Options: checking.DefaultOptions()}

	for _, order := range [][]uint32{{0, 2, 1}, {1, 0, 2}, {0, 1}} {
		passed := checking.NewTally(3, "operation", nil).Passf("passed")
		r := l.crossCheck(t.Context(), passed, w, keys, []register.Decision{{Order: order}})
		require.Equal(t, checking.Unknown, r.Verdict)
		require.Equal(t, checking.InternalError, r.Reason)

		_, hinted := w.stepsOf(keys[0], order)
		require.EqualValues(t, "Illegal", w.register.Search(t.Context(), hinted))
	}
}

func TestHintsKeepALegalOrderWithEqualTimes(t *testing.T) {
	h := checktest.HistoryOf(t,
		checktest.Read("k", "2", 0, 5), checktest.Write("k", 1, 5, 9), checktest.Write("k", 2, 5, 9))
	keys, err := registers(h, nil, "")
	require.NoError(t, err)
	w := newWitness(h, history.Value{})
	order := []uint32{1, 2, 0}
	require.NoError(t, w.replays(keys[0], order))

	_, hinted := w.stepsOf(keys[0], order)
	require.EqualValues(t, "Ok", w.register.Search(t.Context(), hinted))
}
