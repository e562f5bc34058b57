package consistency

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// idleAccounts checks the accounts of a bank that no transfer can have changed. They may have been opened with money,
// but must have the same balance in every read. A missing account is empty, because some tests store no empty ones.
type idleAccounts struct {
	// named has the accounts that transfers name, and is true for those of a transfer that did not fail.
	named map[string]bool
	// opaque says that a transfer has an unknown form, so that any account may have changed.
	opaque bool
	// first has the idle accounts with money in the first read that was compared, or is nil.
	first map[string]int64
}

// transferAccounts is the value of a transfer, whose fields are keywords if it comes from EDN.
type transferAccounts struct {
	From        json.RawMessage `json:"from"`
	To          json.RawMessage `json:"to"`
	KeywordFrom json.RawMessage `json:":from"`
	KeywordTo   json.RawMessage `json:":to"`
}

// note records the accounts of a transfer, and returns how many are new.
func (a *idleAccounts) note(transfer history.Call) int {
	var t transferAccounts
	_ = json.Unmarshal(transfer.Asked().Text(), &t) // it then lacks an account
	if t.From == nil {
		t.From, t.To = t.KeywordFrom, t.KeywordTo
	}
	acts := transfer.Kind() != history.Fail
	if t.From == nil || t.To == nil {
		a.opaque = a.opaque || acts
		return 0
	}
	if a.named == nil {
		a.named = map[string]bool{}
	}
	before := len(a.named)
	for _, value := range []json.RawMessage{t.From, t.To} {
		name := accountName(value)
		a.named[name] = a.named[name] || acts
	}
	return len(a.named) - before
}

// accountName returns the key that a JSON value has in a map of balances, without the colon of a keyword.
func accountName(value json.RawMessage) string {
	var name string
	if value[0] != '"' || json.Unmarshal(value, &name) != nil {
		return string(value)
	}
	return strings.TrimPrefix(name, ":")
}

// check says what is wrong with a read, or returns "".
func (a *idleAccounts) check(read history.Call) (how string) {
	if a.opaque || a.named == nil {
		return ""
	}
	found, related := a.balances(read.Answer().Text())
	if a.first == nil {
		if related {
			a.first = found
		}
		return ""
	}
	if found == nil || maps.Equal(found, a.first) {
		return ""
	}
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(found)), slices.Sorted(maps.Keys(a.first))) {
		if found[name] != a.first[name] {
			return fmt.Sprintf("found %d in account %s, which had %d in another read, but no transfer can have changed it",
				found[name], prose.Quote(name), a.first[name])
		}
	}
	return ""
}

// balances returns the idle accounts with money in a read, or nil for a list, whose order may mean nothing. related
// says that some transfer names an account of the read. Otherwise, reads and transfers may spell accounts differently.
func (a *idleAccounts) balances(text []byte) (idle map[string]int64, related bool) {
	idle = map[string]int64{}
	visit := func(account []byte, balance int64) {
		changes, named := a.named[string(account)]
		related = related || named
		if !changes && balance != 0 {
			idle[string(account)] = balance
		}
	}
	if _, ok := plainBalances(text, visit); ok {
		return idle, related
	}

	clear(idle)
	var byAccount map[string]json.RawMessage
	if json.Unmarshal(text, &byAccount) != nil {
		return nil, false
	}
	for account, value := range byAccount {
		balance, _ := amountOf(history.ValueOf(value)) // the total has been checked
		visit([]byte(strings.TrimPrefix(account, ":")), balance)
	}
	return idle, related
}
