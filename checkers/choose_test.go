package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/internal/checktest"
)

func TestCheckerIsChosenFromAllOperations(t *testing.T) {
	write := checktest.Txn(`[["w",1,2]]`, `[["w",1,2]]`, 2, 3)
	renamed := write
	renamed.F = "write"
	for name, c := range map[string]struct {
		calls []checktest.Call
		want  string
	}{
		"an empty transaction first": {[]checktest.Call{checktest.Txn(`[]`, `[]`, 0, 1), write}, "cycles"},
		"a transaction as a write":   {[]checktest.Call{checktest.Read("k", "1", 0, 1), renamed}, "cycles"},
		"a read before the adds":     {[]checktest.Call{checktest.ReadSet("[]", 0, 1), checktest.AddToSet("1", 2, 3)}, "set"},
		"only balances":              {[]checktest.Call{checktest.Read("", "null", 0, 1), checktest.Read("", `{"0":5,"1":5}`, 2, 3)}, "bank"},
		"only lists of balances":     {[]checktest.Call{checktest.Read("", `[5,5]`, 0, 1)}, "bank"},
		"only reads of a register":   {[]checktest.Call{checktest.Read("", "5", 0, 1)}, "linear"},
		"a map in a register":        {[]checktest.Call{checktest.Read("", `{"0":5}`, 0, 1), checktest.Write("", 1, 2, 3)}, "linear"},
		"lists in a register":        {[]checktest.Call{{F: "write", Input: `[["a",1,2]]`, Kind: checktest.OK}}, "linear"},
	} {
		require.Equal(t, []string{c.want}, ForHistory(checktest.HistoryOf(t, c.calls...)), name)
	}
}
