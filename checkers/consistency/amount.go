package consistency

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/canonical"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// maxAmount bounds amounts and their sums, so that adding a few of them cannot overflow.
const maxAmount = 1e18

var errAmount = errors.New("amounts and their sums must be integers of at most 18 digits")

func inRange(amount int64) bool { return -maxAmount < amount && amount < maxAmount }

// amountOf returns an integer, however JSON spells it.
func amountOf(v history.Value) (int64, bool) {
	if n, ok := v.Numeral(); ok {
		return int64(n), true
	}
	n, err := strconv.ParseInt(string(v.Text()), 10, 64)
	if err != nil {
		text, _ := canonical.Of(v) // empty after an error
		n, err = strconv.ParseInt(text, 10, 64)
	}
	return n, err == nil && inRange(n)
}

// initialAmount returns [checking.Options].Initial, or nil if it is not set.
func initialAmount(o checking.Options) (*int64, error) {
	if len(o.Initial) == 0 || string(o.Initial) == "null" {
		return nil, nil
	}
	n, ok := amountOf(history.ValueOf(o.Initial))
	if !ok {
		return nil, fmt.Errorf("--initial: %w", errAmount)
	}
	return &n, nil
}

// change is the effect of some adds: up is the sum of the positive ones, and down of the negative ones.
type change struct{ up, down int64 }

func changeBy(amount int64) change { return change{max(amount, 0), min(amount, 0)} }

func (c change) plus(d change) change { return change{c.up + d.up, c.down + d.down} }

func (c change) minus(d change) change { return change{c.up - d.up, c.down - d.down} }

// bounds is a range of legal amounts.
type bounds struct{ low, high int64 }

// boundsAfter returns the range of an amount after some of the possible adds, including all of the certain ones.
func boundsAfter(initial int64, certain, possible change) bounds {
	return bounds{initial + certain.up + possible.down, initial + certain.down + possible.up}
}

func (b bounds) has(amount int64) bool { return b.low <= amount && amount <= b.high }

func (b bounds) String() string {
	if b.low == b.high {
		return fmt.Sprint(b.low)
	}
	return fmt.Sprintf("%d to %d", b.low, b.high)
}

// balances sums up a read of a bank.
type balances struct {
	accounts      int
	total, lowest int64 // lowest is at most 0
	// missing says that a balance is null, and garbled that one, or the total, is not an amount otherwise.
	missing, garbled bool
}

func (b *balances) add(amount int64) {
	b.accounts++
	b.total, b.lowest = b.total+amount, min(b.lowest, amount)
	b.garbled = b.garbled || !inRange(b.total)
}

// balancesOf reads a map from accounts to balances, or a list of balances, as Jepsen's older tests have it.
func balancesOf(text []byte) (balances, error) {
	if b, ok := plainBalances(text, nil); ok {
		return b, nil
	}
	var byAccount map[string]json.RawMessage
	var values []json.RawMessage
	if json.Unmarshal(text, &byAccount) != nil && json.Unmarshal(text, &values) != nil {
		return balances{}, fmt.Errorf("a bank is read as a map or a list of balances, not as %s", prose.Quote(string(text)))
	}
	var b balances
	for _, value := range slices.AppendSeq(values, maps.Values(byAccount)) {
		switch amount, ok := amountOf(history.ValueOf(value)); {
		case ok:
			b.add(amount)
		case string(value) == "null":
			b.missing = true
		default:
			b.garbled = true
		}
	}
	return b, nil
}

// plainBalances is the fast path of balancesOf, for valid JSON of the form {"0":7,"1":-2}. It passes each account to
// visit, unless that is nil.
func plainBalances(text []byte, visit func(account []byte, balance int64)) (b balances, ok bool) {
	if len(text) < 2 || text[0] != '{' || text[len(text)-1] != '}' { // the brace ends every loop below
		return b, false
	}
	for i := 1; text[i] == '"'; i++ {
		name := i + 1
		for i++; text[i]-'0' <= 9; {
			i++
		}
		if text[i] != '"' || text[i+1] != ':' {
			break
		}
		account := text[name:i]
		i += 2
		sign, amount, digits := int64(1), int64(0), 0
		if text[i] == '-' {
			sign, i = -1, i+1
		}
		for ; text[i]-'0' <= 9 && digits < 18; i, digits = i+1, digits+1 {
			amount = amount*10 + int64(text[i]-'0')
		}
		b.add(sign * amount)
		if visit != nil {
			visit(account, sign*amount)
		}
		if text[i] != ',' {
			return b, i == len(text)-1
		}
	}
	return b, false
}
